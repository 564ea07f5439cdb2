package io.balsa.kv.server.peer;

import io.balsa.kv.members.PeerPortService;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Forwards the connections and queries of unknown nodes to the {@link PeerPortService}. Admits no such node until that service
 * exists. Thread-safe.
 */
public final class UnknownPeers implements UnknownPeerHandler {
  /** The service that handles unknown nodes. It is created after the transport has started, because it needs the Raft node. */
  private final CompletableFuture<PeerPortService> service = new CompletableFuture<>();

  private final CompletableFuture<Consumer<ForeignCall>> callers = new CompletableFuture<>();

  /** Lets these handle unknown nodes from now on, including the queries and calls that have already arrived. */
  public void serve(PeerPortService handler, Consumer<ForeignCall> onForeignCall) {
    callers.complete(onForeignCall);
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
  public void onForeignCall(ForeignCall call) {
    var _ = callers.thenAccept(handler -> handler.accept(call));
  }

  @Override
  public void onRemoved(NodeId reporter) {
    var _ = service.thenAccept(handler -> handler.onRemoved(reporter));
  }

  @Override
  public CompletableFuture<Bytes> answer(Bytes query) {
    return service.thenCompose(handler -> handler.answer(query));
  }
}
