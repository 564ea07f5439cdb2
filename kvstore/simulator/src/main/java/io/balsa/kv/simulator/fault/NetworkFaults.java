package io.balsa.kv.simulator.fault;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimNetwork;
import java.util.Collections;
import java.util.List;

/** Cuts and slows the links between members. Clients still reach both sides. */
final class NetworkFaults {
  private final SimCluster cluster;
  private final SimNetwork network;
  private final Dice dice;

  NetworkFaults(StoreRun run, Dice dice) {
    this.cluster = run.cluster();
    this.network = run.machines().network();
    this.dice = dice;
  }

  List<Fault> kinds() {
    return List.of(
        new Fault("isolation", 50, victim -> cut(LinkSets.Shape.ISOLATED, victim)),
        new Fault(
            "partition", 50, victim -> cut(dice.oneOf(List.of(LinkSets.Shape.values())), victim)),
        new Fault("slow-links", 25, this::slowDown));
  }

  /**
   * Lets a follower send but not receive. It doesn't learn the outcome of its proposals, and may later need a snapshot while
   * its caches are full and its watches are open.
   */
  void deafenFollower() {
    SimMember victim = dice.oneOf(cluster.members());
    if (isFollower(victim)) {
      network.cut(
          cluster.members().stream().map(from -> new Link(from.name(), victim.name())).toList(),
          dice.nanos());
    }
  }

  /** Repeatedly cuts a follower off while the leader compacts its log, so that it restores a snapshot while it serves. */
  void leaveFollowerBehind() {
    SimMember victim = dice.oneOf(cluster.members());
    long electionNanos = dice.run().electionNanos();
    if (victim.isReady() && isFollower(victim)) {
      long nanos = dice.random().nextLong(electionNanos, 3 * electionNanos);
      network.cut(links(LinkSets.Shape.ISOLATED, victim), nanos);
      dice.after(nanos - electionNanos / 8, this::compactLog);
      dice.after(nanos + 2 * electionNanos, this::leaveFollowerBehind);
    } else {
      dice.after(electionNanos / 4, this::leaveFollowerBehind);
    }
  }

  private void compactLog() {
    var _ =
        cluster
            .leader()
            .flatMap(SimMember::engine)
            .map(engine -> engine.context().node().takeSnapshot());
  }

  private boolean isFollower(SimMember member) {
    return cluster.leader().filter(leader -> !leader.equals(member)).isPresent();
  }

  private void cut(LinkSets.Shape shape, SimMember victim) {
    network.cut(links(shape, victim), dice.nanos());
  }

  private void slowDown(SimMember victim) {
    long nanos = dice.nanos();
    for (Link link : links(LinkSets.Shape.ONE_WAY_CUT, victim)) {
      network.slowDown(link, 2_000L << dice.random().nextInt(6), nanos);
      network.delay(link, dice.nanos() / 8, nanos);
    }
  }

  private List<Link> links(LinkSets.Shape shape, SimMember victim) {
    List<SimMember> members = dice.shuffled(cluster.members());
    Collections.swap(members, 0, members.indexOf(victim));
    return shape.links(members.stream().map(SimMember::name).toList(), dice.random());
  }
}
