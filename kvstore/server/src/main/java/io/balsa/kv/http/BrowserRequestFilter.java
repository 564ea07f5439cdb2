package io.balsa.kv.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Set;

/**
 * Keeps the web pages of other sites out, unless the settings admit them: rejects their POST requests and WebSockets, hides all
 * other responses from them, and rejects {@linkplain HostNames their host names}. Runs before all other handlers. Thread-safe.
 *
 * @param origins value of {@code --cors}; {@code *} allows all
 * @param whitelist value of {@code --host-whitelist}, which binds programs too, as in etcd; {@code *} allows all
 * @param names the names that browsers may use if the whitelist is empty
 */
public record BrowserRequestFilter(
    Set<String> origins, Set<String> whitelist, HostNames names, HttpHandler next)
    implements HttpHandler {
  private static final String ANY = "*";

  @Override
  public void handle(HttpExchange exchange) {
    String origin = exchange.headers().get(HttpHeaderNames.ORIGIN, "");
    // Browsers add the user's client certificate to the requests of every page, so only a site
    // that is named may use it.
    boolean isAdmitted =
        origins.contains(origin) || (origins.contains(ANY) && !exchange.hasClientCertificate());
    // With TLS, DNS rebinding already fails the browser's check of the certificate.
    if (!exchange.isEncrypted() && isMisdirected(exchange, isAdmitted)) {
      exchange.respond(HttpReply.text(HttpResponseStatus.MISDIRECTED_REQUEST, advice(exchange)));
      return;
    }
    if (isAdmitted) {
      exchange.allowOrigin(origins.contains(origin) ? origin : ANY);
    } else if (hasEffect(exchange) && isForeign(origin, exchange)) {
      // Reject the request here, because CORS wouldn't stop it. Browsers send simple POST requests
      // without a preflight request, and only hide the response. They let every page open a
      // WebSocket.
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

  private boolean isMisdirected(HttpExchange exchange, boolean isAdmitted) {
    return whitelist.isEmpty()
        ? !isAdmitted && names.isForeign(exchange.headers()::get)
        : !whitelist.contains(ANY)
            && !whitelist.contains(HostNames.hostOf(exchange.headers()::get));
  }

  private String advice(HttpExchange exchange) {
    String host = HostNames.hostOf(exchange.headers()::get);
    return whitelist.isEmpty()
        ? ("this member doesn't know the host name '%s', so it refuses browsers that use it. Use an"
                + " IP address, or add this page's origin to --cors\n")
            .formatted(host)
        : "the host name '%s' isn't in --host-whitelist of this member\n".formatted(host);
  }

  private static boolean hasEffect(HttpExchange exchange) {
    return HttpMethod.POST.equals(exchange.method()) || exchange.isWebSocketRequest();
  }

  /**
   * Whether a page of another site sent the request. The browser's own verdict also holds behind a proxy that changes the host. If
   * the request uses TLS, a page that doesn't is foreign, because anyone in the network can forge it.
   */
  private static boolean isForeign(String origin, HttpExchange exchange) {
    String host = exchange.headers().get(HttpHeaderNames.HOST, "");
    String verdict = exchange.headers().get(HostNames.FETCH_SITE);
    if (origin.isEmpty() || verdict != null) {
      return !origin.isEmpty() && !"same-origin".equals(verdict);
    }
    return (exchange.isEncrypted() || !origin.equals("http://" + host))
        && !origin.equals("https://" + host);
  }
}
