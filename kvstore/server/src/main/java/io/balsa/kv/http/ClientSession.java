package io.balsa.kv.http;

import io.balsa.kv.call.Authenticator;
import io.balsa.kv.call.Credentials;
import io.balsa.kv.rpc.MemoryBudget;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Remembers whether a client's connection has had a call with a user. This grants memory, but no permission (decision 70).
 * Thread-safe.
 */
public final class ClientSession {
  /** For clients that no port has accepted, such as those in this JVM. */
  public static final ClientSession TRUSTED = new ClientSession(null, MemoryBudget.UNLIMITED);

  private static final AttributeKey<ClientSession> KEY =
      AttributeKey.valueOf(ClientSession.class, "session");

  private final MemoryBudget headers;

  /** Null once the connection has had a user. */
  private volatile @Nullable Authenticator auth;

  private ClientSession(@Nullable Authenticator auth, MemoryBudget headers) {
    this.auth = auth;
    this.headers = headers;
  }

  public static void attach(Channel connection, Authenticator auth, MemoryBudget headers) {
    connection.attr(KEY).set(new ClientSession(auth, headers));
  }

  /** Returns the session of a connection, or of one of its HTTP/2 streams. */
  public static ClientSession of(Channel channel) {
    if (channel.hasAttr(KEY)) {
      return channel.attr(KEY).get();
    }
    return channel.parent() == null ? TRUSTED : of(channel.parent());
  }

  /** Whether authentication is enabled, but the connection has had no user yet. */
  public boolean isAnonymous() {
    Authenticator users = auth;
    return users != null && users.state().enabled();
  }

  public boolean hasUser() {
    return auth == null;
  }

  public void onUser() {
    auth = null;
  }

  /** Verifies a token before its call starts. The future fails with the error for the client. */
  CompletableFuture<Void> identify(@Nullable String token) {
    Authenticator users = auth;
    CompletableFuture<Void> now = CompletableFuture.completedFuture(null);
    if (users == null) {
      return now;
    }
    Credentials credentials = Credentials.of(token, null);
    return users
        .catchUp(credentials)
        .orElse(now)
        .thenRun(() -> users.requireUser(credentials))
        .thenRun(this::onUser);
  }

  /** The budget for input whose user isn't known yet. */
  MemoryBudget headers() {
    return headers;
  }
}
