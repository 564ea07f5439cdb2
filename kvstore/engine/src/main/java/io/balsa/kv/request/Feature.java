package io.balsa.kv.request;

import io.balsa.kv.call.Handlers;
import java.util.concurrent.CompletableFuture;

/**
 * One feature of a member, such as leases or watches: its RPCs and the background work behind them.
 *
 * <p>A member constructs all features before it starts the Raft node, which then applies entries at once. A feature
 * must therefore register its listeners with the state in its constructor. The member
 * then starts the features in order, and closes them in reverse order before it closes the node.
 */
public interface Feature extends AutoCloseable {

  /** The name in log lines. */
  default String name() {
    return getClass().getSimpleName();
  }

  /** Adds the handlers of its RPCs. */
  default void serve(Handlers handlers) {}

  /** Starts the background work. Called once, after the node has started. */
  default void start() {}

  /** Called once, when the member has replayed its log and can serve clients. */
  default void onReady() {}

  /** Ends all open streams with the error "server stopped". Called before the client port closes. Idempotent. */
  default void endStreams() {}

  /** Returns a future that fails if the member must stop because of this feature. Normal completion is ignored. */
  default CompletableFuture<Void> failure() {
    return CompletableFuture.completedFuture(null);
  }

  /** Stops the background work. Idempotent. */
  @Override
  default void close() {}
}
