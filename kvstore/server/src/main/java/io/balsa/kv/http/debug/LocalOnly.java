package io.balsa.kv.http.debug;

import io.balsa.kv.http.HttpExchange;
import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.http.HttpReply;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Locale;

/**
 * Accepts only requests of programs on the same host. Rejects requests from other hosts, and requests that a web page
 * or a proxy on this host sends. Thread-safe.
 */
final class LocalOnly implements HttpHandler {
  /** Headers that show that a web page sent the request or a proxy forwarded it. */
  private static final List<String> FOREIGN =
      List.of("Origin", "Referer", "Sec-Fetch-Site", "Forwarded", "X-Forwarded-For", "Via");

  private final HttpHandler next;

  LocalOnly(HttpHandler next) {
    this.next = next;
  }

  @Override
  public void handle(HttpExchange exchange) {
    boolean isForeign = FOREIGN.stream().anyMatch(exchange.headers()::contains);
    if (exchange.isFromLoopback() && isLocalName(exchange) && !isForeign) {
      next.handle(exchange);
    } else {
      exchange.respond(
          HttpReply.text(
              HttpResponseStatus.FORBIDDEN,
              "only available on the member's own host, for example with curl http://localhost:2379/debug/ or"
                  + " through kubectl port-forward or ssh -L\n"));
    }
  }

  /** Whether the client addressed a loopback name. Otherwise a web page could reach the member by DNS rebinding. */
  private static boolean isLocalName(HttpExchange exchange) {
    String host =
        exchange.headers().get(HttpHeaderNames.HOST, "localhost").toLowerCase(Locale.ROOT);
    return host.matches("(localhost|127\\.[0-9.]+|\\[::1])(:[0-9]+)?");
  }
}
