package io.balsa.examples.chaos.fault;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.cluster.ExitChecker.Cause;
import io.balsa.kv.proto.ClusterGrpc.ClusterBlockingStub;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Changes the membership through etcd's API. Tries all members in turn until the member list shows the change, because
 * a failed call may have taken effect. Called by the nemesis thread.
 */
final class Membership {
  /**
   * The time after which a change gets help. Slow links are healed, because it may have to wait until a member has caught up. The
   * changed member is restarted if it has exited, because the others may have no majority without it.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  private final FaultContext world;

  Membership(FaultContext world) {
    this.world = world;
  }

  void remove(ClusterMember member) {
    world.supervisor().exits().begin(member, Cause.REMOVAL);
    change(
        "remove " + member.name(),
        member,
        found -> found.isEmpty(),
        (stub, found) ->
            found.ifPresent(entry -> {
              var _ =
                  stub.memberRemove(MemberRemoveRequest.newBuilder().setID(entry.getID()).build());
            }));
  }

  /** Adds the member to the cluster, but doesn't start it. */
  void add(ClusterMember member, boolean learner) {
    MemberAddRequest request =
        MemberAddRequest.newBuilder().addPeerURLs(member.peerUrl()).setIsLearner(learner).build();
    change(
        "add " + member.name(),
        member,
        Optional::isPresent,
        (stub, found) -> {
          var _ = stub.memberAdd(request);
        });
  }

  /** Makes the running learner a voter. */
  void promote(ClusterMember member) {
    change(
        "promote " + member.name(),
        member,
        found -> found.filter(entry -> !entry.getIsLearner()).isPresent(),
        (stub, found) ->
            found.ifPresent(entry -> {
              var _ =
                  stub.memberPromote(
                      MemberPromoteRequest.newBuilder().setID(entry.getID()).build());
            }));
  }

  /** One attempt to change the membership. {@code found} is the member's entry in the member list, if it has one. */
  @FunctionalInterface
  private interface Attempt {
    void by(ClusterBlockingStub stub, Optional<Member> found);
  }

  private void change(
      String what, ClusterMember member, Predicate<Optional<Member>> done, Attempt attempt) {
    String url = member.peerUrl();
    long start = System.nanoTime();
    BooleanSupplier isOverdue = () -> System.nanoTime() - start > PATIENCE.toNanos();
    // At first, the changed member stays down, because some faults remove a dead one.
    Predicate<ClusterMember> needsRestart =
        stopped ->
            !stopped.equals(member) || (isOverdue.getAsBoolean() && world.mayExitLate(member));
    new Retries(world, needsRestart)
        .onAny(
            what,
            through -> {
              if (isOverdue.getAsBoolean()) {
                world.links().heal();
              }
              Optional<Member> found = find(through, url);
              if (done.test(found)) {
                return true;
              }
              attempt.by(through.cluster(), found);
              return done.test(find(through, url));
            });
  }

  /** Waits until each member lists exactly the current members, all as voters. */
  void requireSameLists() {
    Set<String> expected =
        world.members().stream().map(ClusterMember::peerUrl).collect(Collectors.toSet());
    world
        .retries()
        .onEach(
            "get the member list " + expected,
            through ->
                list(through).stream()
                    .map(entry -> entry.getIsLearner() ? "a learner" : entry.getPeerURLs(0))
                    .collect(Collectors.toSet())
                    .equals(expected));
  }

  private static Optional<Member> find(MemberCalls through, String peerUrl) {
    return list(through).stream().filter(m -> m.getPeerURLsList().contains(peerUrl)).findFirst();
  }

  private static List<Member> list(MemberCalls through) {
    var request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return through.cluster().memberList(request).getMembersList();
  }
}
