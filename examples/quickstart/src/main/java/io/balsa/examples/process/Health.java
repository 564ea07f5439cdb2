package io.balsa.examples.process;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;

/** Queries members' {@code GET /health}. Thread-safe. */
public final class Health {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private Health() {}

  /** Returns whether the member reports that it can serve requests, which requires a leader. */
  public static boolean isHealthy(MemberSpec member) {
    return isHealthy(member, TIMEOUT);
  }

  /** Like {@link #isHealthy(MemberSpec)}, through a connection that isn't established yet. */
  public static boolean isHealthy(HttpURLConnection connection) {
    return isHealthy(connection, TIMEOUT);
  }

  /** Like {@link #isHealthy(MemberSpec)}, with a different timeout. */
  static boolean isHealthy(MemberSpec member, Duration timeout) {
    try {
      HttpURLConnection connection = open(member.clientUrl());
      if (connection instanceof HttpsURLConnection encrypted) {
        encrypted.setSSLSocketFactory(trustingAnyone());
      }
      return isHealthy(connection, timeout);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the sockets for members on this machine that create their own certificates. */
  private static SSLSocketFactory trustingAnyone() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException e) {
      throw new ExampleException("can't set up TLS: " + e, e);
    }
  }

  /** Returns a connection that isn't established yet. */
  private static HttpURLConnection open(String url) throws IOException {
    return (HttpURLConnection) URI.create(url + "/health").toURL().openConnection();
  }

  private static boolean isHealthy(HttpURLConnection connection, Duration timeout) {
    try {
      connection.setConnectTimeout((int) timeout.toMillis());
      connection.setReadTimeout((int) timeout.toMillis());
      try {
        if (connection.getResponseCode() != HttpURLConnection.HTTP_OK) {
          return false;
        }
        byte[] body = connection.getInputStream().readNBytes(1024);
        return new String(body, StandardCharsets.UTF_8).contains("\"true\"");
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return false; // The member is down or still starting.
    }
  }
}
