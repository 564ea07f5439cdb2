package io.balsa.kv.server.peer;

import io.balsa.kv.members.PeerPortService;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.util.concurrent.CompletableFuture;

/** Passes the processes that aren't peers to the engine, and admits none of them before it exists. Thread-safe. */
public final class UnknownPeers implements UnknownPeerHandler {
  /** Incomplete at first, because the service needs the Raft node, whose host starts the transport. */
  private final CompletableFuture<PeerPortService> service = new CompletableFuture<>();

  /** Answers the processes from now on, including those that are already waiting. */
  public void serve(PeerPortService handler) {
    service.complete(handler);
  }

  @Override
  public boolean wasRemoved(NodeId node) {
    return service.isDone() && service.join().wasRemoved(node);
  }

  @Override
  public boolean admits(NodeId node, boolean isOfThisCluster) {
    return service.isDone() && service.join().admits(node);
  }

  @Override
  public void onRemoved(NodeId reporter) {
    var unused = service.thenAccept(handler -> handler.onRemoved(reporter));
  }

  @Override
  public CompletableFuture<Bytes> answer(Bytes query) {
    return service.thenCompose(handler -> handler.answer(query));
  }
}
