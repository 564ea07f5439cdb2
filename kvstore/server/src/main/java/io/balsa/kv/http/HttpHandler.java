package io.balsa.kv.http;

/** Handles HTTP requests. Called by several event loops concurrently: must be thread-safe and must not block. */
@FunctionalInterface
public interface HttpHandler {

  /** Responds to a request immediately or later, on any thread. After an exception, the client receives status 500. */
  void handle(HttpExchange exchange);
}
