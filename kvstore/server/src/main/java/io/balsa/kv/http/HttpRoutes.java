package io.balsa.kv.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Dispatches requests to handlers by path. Configure it before serving requests. */
public final class HttpRoutes implements HttpHandler {
  private static final String OLD_API = "/v3beta/";
  private static final String API = "/v3/";

  private final Map<String, HttpHandler> pages = new TreeMap<>();
  private final Map<String, HttpHandler> folders = new TreeMap<>();
  private HttpHandler api = HttpRoutes::notFound;

  /** Adds an endpoint that supports only GET and HEAD. */
  public HttpRoutes get(String path, HttpHandler handler) {
    pages.put(path, handler);
    return this;
  }

  /** Adds a handler for GET and HEAD requests to all paths that start with {@code folder}. */
  public HttpRoutes getBelow(String folder, HttpHandler handler) {
    folders.put(folder, handler);
    return this;
  }

  /** Sets the handler for all requests to paths below {@code /v3/}. */
  public HttpRoutes api(HttpHandler handler) {
    api = handler;
    return this;
  }

  @Override
  public void handle(HttpExchange exchange) {
    String target = RequestTarget.normalize(exchange.target());
    if (!target.equals(exchange.target())) {
      exchange.redirect(target);
      return;
    }
    String path = exchange.path();
    if (path.startsWith(API) || path.startsWith(OLD_API)) {
      api.handle(exchange);
      return;
    }
    HttpHandler page = find(path);
    if (page == null) {
      notFound(exchange);
    } else if (!exchange.isGetOrHead()) {
      exchange.respond(
          HttpReply.text(HttpResponseStatus.METHOD_NOT_ALLOWED, "Method Not Allowed\n"));
    } else {
      page.handle(exchange);
    }
  }

  private @Nullable HttpHandler find(String path) {
    HttpHandler page = pages.get(path);
    return page != null
        ? page
        : folders.entrySet().stream()
            .filter(folder -> path.startsWith(folder.getKey()))
            .map(Map.Entry::getValue)
            .findFirst()
            .orElse(null);
  }

  private static void notFound(HttpExchange exchange) {
    exchange.respond(HttpReply.text(HttpResponseStatus.NOT_FOUND, "404 page not found\n"));
  }
}
