package io.balsa.kv.http.console;

import io.balsa.kv.http.HttpExchange;
import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.http.HttpReply;
import io.balsa.kv.http.HttpRoutes;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** Serves the files of the console below {@code /console/}. Thread-safe. */
public final class ConsolePages implements HttpHandler {
  private static final String FOLDER = "/console/";
  private static final String START_PAGE = "index.html";

  /**
   * Permits only the console's own files and requests to its own member. Keys and values come from anyone who may write,
   * so the browser also rejects every script that would be created from text, except the templates of lit-html.
   */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types lit-html";

  private final Executor threads;
  private final Map<String, ConsoleFile> files = new ConcurrentHashMap<>();

  private ConsolePages(Executor threads) {
    this.threads = threads;
  }

  /**
   * Adds the console, and a redirection to it for browsers that open the member's URL without a path.
   *
   * @param threads executor for reading files
   */
  public static void addTo(HttpRoutes routes, Executor threads) {
    routes
        .getBelow(FOLDER, new ConsolePages(threads))
        .get("/console", ConsolePages::redirect)
        .get(
            "/",
            exchange -> {
              if (exchange.headers().get(HttpHeaderNames.ACCEPT, "").contains("text/html")) {
                redirect(exchange);
              } else {
                notFound(exchange);
              }
            });
  }

  private static void redirect(HttpExchange exchange) {
    exchange.setHeader(HttpHeaderNames.LOCATION, FOLDER);
    exchange.respond(HttpReply.text(HttpResponseStatus.FOUND, "see " + FOLDER + "\n"));
  }

  private static void notFound(HttpExchange exchange) {
    exchange.respond(HttpReply.text(HttpResponseStatus.NOT_FOUND, "404 page not found\n"));
  }

  @Override
  public void handle(HttpExchange exchange) {
    threads.execute(() -> respond(exchange));
  }

  private void respond(HttpExchange exchange) {
    String path = exchange.path().substring(FOLDER.length());
    Optional<ConsoleFile> file = find(path.isEmpty() ? START_PAGE : path);
    if (file.isEmpty()) {
      notFound(exchange);
      return;
    }
    String tag = file.get().tag();
    exchange.setHeader(HttpHeaderNames.ETAG, tag);
    exchange.setHeader(HttpHeaderNames.CACHE_CONTROL, "no-cache");
    exchange.setHeader(HttpHeaderNames.VARY, "accept-encoding");
    exchange.setHeader(HttpHeaderNames.CONTENT_SECURITY_POLICY, POLICY);
    exchange.setHeader("x-content-type-options", "nosniff");
    exchange.setHeader("referrer-policy", "no-referrer");
    boolean isCached = tag.equals(exchange.headers().get(HttpHeaderNames.IF_NONE_MATCH));
    send(exchange, file.get(), isCached ? HttpResponseStatus.NOT_MODIFIED : HttpResponseStatus.OK);
  }

  /** Returns a console file, and caches it. Doesn't cache misses, because clients can request any number of paths. */
  private Optional<ConsoleFile> find(String path) {
    ConsoleFile known = files.get(path);
    Optional<ConsoleFile> file = known == null ? ConsoleFile.read(path) : Optional.of(known);
    file.ifPresent(found -> files.put(path, found));
    return file;
  }

  /** Sends a file, compressed if the client accepts gzip. With the status "not modified", Netty sends only the content's length. */
  private static void send(HttpExchange exchange, ConsoleFile file, HttpResponseStatus status) {
    boolean isCompressed =
        exchange.headers().get(HttpHeaderNames.ACCEPT_ENCODING, "").contains("gzip");
    if (isCompressed) {
      exchange.setHeader(HttpHeaderNames.CONTENT_ENCODING, HttpHeaderValues.GZIP.toString());
    }
    byte[] content = isCompressed ? file.compressed() : file.content();
    exchange.respond(new HttpReply(status, file.contentType(), Unpooled.wrappedBuffer(content)));
  }
}
