package io.balsa.raft.session;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A session's timer on the runtime of a node. It may end with the node, so the session must end then, too. */
final class NodeTimer implements RaftSession.Timer {
  private final RaftNode<?> node;
  private final RaftRuntime.Lane lane;

  NodeTimer(RaftNode<?> node) {
    this.node = node;
    this.lane = node.runtime().lane("balsa-session");
  }

  @Override
  public long nanoTime() {
    return node.runtime().nanoTime();
  }

  @Override
  public void after(long nanos, Runnable task) {
    lane.schedule(Duration.ofNanos(nanos), task);
  }

  @Override
  public long secret() {
    return node.runtime().secureRandom().nextLong();
  }

  /** Passes the reason to the handler if the node stops before the future has completed. */
  void onStopBefore(CompletableFuture<?> end, Consumer<Throwable> handler) {
    var unused =
        CompletableFuture.anyOf(end, node.stopped())
            .whenComplete(
                (done, failure) -> {
                  if (!end.isDone()) {
                    handler.accept(
                        failure != null
                            ? failure
                            : new NodeStoppedException("the node was closed"));
                  }
                });
  }
}
