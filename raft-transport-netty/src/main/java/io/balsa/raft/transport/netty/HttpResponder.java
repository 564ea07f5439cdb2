package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Answers HTTP/1 requests on a transport's port, such as those of health checks. A request passes the same checks of TLS
 * as a {@linkplain UnknownPeerHandler#answer query}, and has the same limits. Called on an I/O thread, so it must not block.
 */
@FunctionalInterface
@Internal
public interface HttpResponder {
  /** Refuses all requests. */
  HttpResponder NONE =
      (method, target, headers) ->
          CompletableFuture.failedFuture(
              new UnsupportedOperationException("it sent an HTTP request to a port for peers"));

  /**
   * Returns the whole response, from its status line on. The connection is closed after it. If the future fails, the
   * connection is refused, and the exception's message is logged as the reason.
   *
   * @param target the path and the query, as in the request line. The body is ignored
   * @param headers the last value of each header, by its name in lower case
   */
  CompletableFuture<Bytes> respond(String method, String target, Map<String, String> headers);
}
