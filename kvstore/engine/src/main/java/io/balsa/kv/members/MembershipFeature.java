package io.balsa.kv.members;

import io.balsa.kv.call.Handlers;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerNetwork;
import java.util.concurrent.CompletableFuture;

/** The feature for membership: the Cluster service and the requests of processes that aren't members. Thread-safe. */
public final class MembershipFeature implements Feature {

  private final MemberChanger changer;
  private final MemberChanger strictChanger;
  private final PeerPortService peerPort;
  private final MemberRemovals removals;
  private final ClusterService service;
  private final Displacement displacement;

  public MembershipFeature(
      MemberContext context,
      ClusterMembers members,
      PeerNetwork network,
      PeerCalls peers,
      ClusterService.Rules rules,
      long tokenHash) {
    this.changer = new MemberChanger(context, rules, network);
    this.strictChanger =
        new MemberChanger(context, new ClusterService.Rules(true, rules.learnersMax()), network);
    this.removals = new MemberRemovals(context, members, network);

    this.peerPort = new PeerPortService(context, members, removals, tokenHash);
    context.node().addListener(removals::onStatus);
    context
        .node()
        .onRemoved(() -> {}); // The listener above ends the member, so the node needn't warn.
    this.service = new ClusterService(context, members, changer);
    this.displacement = new Displacement(context, peers);
  }

  /** Stores this member's name, priority and client URLs, and its peer URLs if it has moved. Completes only after a read barrier. */
  public CompletableFuture<Void> publish(Member self, int priority, boolean hasMoved) {
    return changer.change(rules -> rules.publish(self, priority, hasMoved));
  }

  /** Adds or removes at most one member, so that the list approaches one for each pod. Fails if this would endanger the quorum. */
  public CompletableFuture<Void> scale(PodNames pods, int replicas, MemberId newId) {
    return strictChanger.change(rules -> rules.scale(pods, replicas, newId));
  }

  public PeerPortService peerPort() {
    return peerPort;
  }

  public Displacement displacement() {
    return displacement;
  }

  public CompletableFuture<Void> removed() {
    return removals.removed();
  }

  @Override
  public void serve(Handlers handlers) {
    service.serve(handlers);
  }
}
