package io.balsa.kv.members;

import com.google.protobuf.Empty;
import io.balsa.kv.proto.peer.DisplacementNotice;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.raft.model.NodeId;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops all members of a cluster from serving, once one of them has found an older cluster in its place (decision 104). Thread-safe;
 * doesn't block.
 */
public final class Displacement {
  private static final Logger log = LoggerFactory.getLogger(Displacement.class);

  private final MemberContext context;
  private final PeerCalls peers;
  private final CompletableFuture<String> evidence = new CompletableFuture<>();

  Displacement(MemberContext context, PeerCalls peers) {
    this.context = context;
    this.peers = peers;
    peers.serve(
        PeerMethod.DISPLACED,
        (notice, caller) -> {
          if (notice.getRaftClusterId() == context.node().identity().cluster()) {
            declare(notice.getEvidence());
          }
          return CompletableFuture.completedFuture(Empty.getDefaultInstance());
        });
  }

  /** @param found names the older cluster, and where it runs */
  public synchronized void declare(String found) {
    if (evidence.isDone()) {
      return;
    }
    context.fitness().displace(found);
    log.error("{}", context.fitness().problem().orElseThrow());
    evidence.complete(found);
    // Repeated, because a member may be down, and may never meet the older cluster itself.
    tellOthers(found);
    context.timers().repeat(context.electionTimeout(), () -> tellOthers(found));
  }

  /** Completes with the evidence when this member has stopped serving. */
  public CompletableFuture<String> declared() {
    return evidence;
  }

  private void tellOthers(String found) {
    DisplacementNotice notice =
        DisplacementNotice.newBuilder()
            .setRaftClusterId(context.node().identity().cluster())
            .setEvidence(found)
            .build();
    for (NodeId member : context.node().status().membership().members()) {
      if (!member.equals(context.self().toNodeId())) {
        var _ = peers.call(member, PeerMethod.DISPLACED, notice, null, context.electionTimeout());
      }
    }
  }
}
