package io.balsa.kv.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Set;

/**
 * Adds CORS headers for allowed origins, and rejects POST requests and WebSockets from web pages of other origins.
 * Rejects requests with an unknown name in the Host header, to prevent DNS rebinding. Runs before all other handlers.
 * Thread-safe.
 */
public final class BrowserRequestFilter implements HttpHandler {
  private static final String ANY = "*";

  private final Set<String> origins;
  private final Set<String> hosts;
  private final HttpHandler next;

  /**
   * @param origins value of {@code --cors}; {@code *} allows all
   * @param hosts value of {@code --host-whitelist}, which has no effect with TLS; an empty set and {@code *} allow all
   */
  public BrowserRequestFilter(Set<String> origins, Set<String> hosts, HttpHandler next) {
    this.origins = Set.copyOf(origins);
    this.hosts = Set.copyOf(hosts);
    this.next = next;
  }

  @Override
  public void handle(HttpExchange exchange) {
    String host = hostOf(exchange);
    boolean isKnown = hosts.isEmpty() || hosts.contains(ANY) || hosts.contains(host);
    // Check the host name only without TLS. With TLS, DNS rebinding already fails the browser's
    // check of the certificate.
    if (!isKnown && !exchange.isEncrypted()) {
      exchange.respond(
          HttpReply.text(
              HttpResponseStatus.MISDIRECTED_REQUEST,
              "the host name '%s' isn't in --host-whitelist of this member\n".formatted(host)));
      return;
    }
    String origin = exchange.headers().get(HttpHeaderNames.ORIGIN, "");
    if (origins.contains(origin)) {
      exchange.allowOrigin(origin);
    } else if (origins.contains(ANY) && !exchange.hasClientCertificate()) {
      exchange.allowOrigin(ANY);
    } else if (hasEffect(exchange) && isForeign(origin, exchange)) {
      // Reject the request here, because CORS wouldn't stop it. Browsers send simple POST requests
      // without a preflight request, and only hide the response. They let every page open a
      // WebSocket. They also add the user's client certificate, which is why the default, all
      // origins, doesn't apply to connections with a certificate.
      exchange.respond(
          HttpReply.text(
              HttpResponseStatus.FORBIDDEN,
              "the origin '%s' isn't in --cors of this member\n".formatted(origin)));
      return;
    }
    if (HttpMethod.OPTIONS.equals(exchange.method())) {
      exchange.respond(HttpReply.text(HttpResponseStatus.OK, ""));
    } else {
      next.handle(exchange);
    }
  }

  private static boolean hasEffect(HttpExchange exchange) {
    return HttpMethod.POST.equals(exchange.method()) || exchange.isWebSocketRequest();
  }

  /**
   * Whether a page of another site sent the request. Only browsers send an origin. If the request uses TLS, a page that
   * doesn't is foreign, because anyone in the network can forge it.
   */
  private static boolean isForeign(String origin, HttpExchange exchange) {
    String host = exchange.headers().get(HttpHeaderNames.HOST, "");
    return !origin.isEmpty()
        && (exchange.isEncrypted() || !origin.equals("http://" + host))
        && !origin.equals("https://" + host);
  }

  /** Returns the host without its port. As in Go, removes the brackets of an IPv6 address only if a port follows. */
  private static String hostOf(HttpExchange exchange) {
    String host = exchange.headers().get(HttpHeaderNames.HOST, "");
    if (host.startsWith("[") && host.indexOf(']') > 0 && host.contains("]:")) {
      return host.substring(1, host.indexOf(']'));
    }
    int colon = host.indexOf(':');
    return colon >= 0 && colon == host.lastIndexOf(':') ? host.substring(0, colon) : host;
  }
}
