package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.NodeId;
import java.util.concurrent.CompletableFuture;

/** Answers the requests that peers send with {@link NettyTransport#request}. Implemented by the application. */
@FunctionalInterface
@Internal
public interface RequestHandler {
  /** The maximum size of a request and of a response, in bytes. */
  int BYTES_MAX = 1 << 20;

  /**
   * Returns the response. Called on an I/O thread, at most once per request; must not block. If the future fails, the
   * peer receives the exception's message. The future is cancelled when the request's timeout has elapsed.
   */
  CompletableFuture<Bytes> handle(NodeId from, Bytes request);
}
