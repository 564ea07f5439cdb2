package io.balsa.raft.server.admin;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** One call of {@code RaftAdmin.repairGroup}. Replaces one replica at a time, so that the group keeps its quorum. Not thread-safe. */
public final class GroupRepair {
  private final AdminCall call;
  private final String name;
  private final String kept;

  /**
   * {@code requested} has the hosts that have agreed to replace their diverged replica. {@code replaced} has those that were
   * later seen without it.
   */
  private final Set<String> requested = new HashSet<>();

  private final Set<String> replaced = new HashSet<>();

  /** @param kept the host whose state the group keeps; empty for the state that it serves */
  public GroupRepair(AdminCall call, String name, String kept) {
    this.call = call;
    this.name = name;
    this.kept = kept;
  }

  /** Takes the next step. Returns {@code NO_OBSTACLE} when no replica that answers differs, and otherwise what the repair waits for. */
  public List<Problem> advance() {
    ClusterView view = call.observe(true);
    if (view.metadata().isBlank()) {
      return List.of(view.explain(Cause.METADATA_UNAVAILABLE));
    }
    GroupRecord record = view.metadata().requireLive(name);
    long group = record.getId();
    Copy leader = view.leader(group).orElse(null);
    if (leader == null) {
      return List.of(new GroupProblems(view, view.metadata()).whyLeaderless(record));
    }
    List<Copy> copies =
        view.ready(group).stream().filter(copy -> !copy.report().getWitness()).toList();
    String sourceHost = kept.isEmpty() ? leader.host() : kept;
    Copy source =
        copies.stream().filter(copy -> copy.host().equals(sourceHost)).findAny().orElse(null);
    if (source == null) {
      return List.of(
          problem(Cause.INVALID_REQUEST)
              .withHost(kept)
              .withDetail(kept + " has no running replica of " + name + " with data"));
    }
    boolean isLost = !source.report().getLostHistory().isEmpty();
    if (kept.isEmpty() && !isLost && !agrees(source)) {
      return List.of(
          problem(Cause.STATE_UNCHOSEN)
              .withDetail(
                  "no replica with the history of %s leads it. Start the silent hosts, or name the host whose state the group should keep"
                      .formatted(name)));
    } else if (kept.isEmpty()
        && isLost
        && copies.stream().anyMatch(copy -> copy.report().getComparing())) {
      return waitsFor("a restarted replica of " + name + " may have the history again");
    } else if (kept.isEmpty() && isLost && differ(source, copies)) {
      throw new RefusedException(
          problem(Cause.STATE_UNCHOSEN)
              .withDetail(
                  "%s has lost its history, and its replicas differ. Name the host whose state it should keep"
                      .formatted(name)));
    } else if (!agrees(source) || isLost) {
      List<Problem> obstacles =
          call.send(
              view, sourceHost, AdminRequest.newBuilder().setKeepReplica(Recovery.replica(source)));
      return obstacles.isEmpty()
          ? waitsFor(name + " is adopting the state of " + sourceHost)
          : obstacles;
    }
    return replaceNext(view, leader, copies);
  }

  private List<Problem> replaceNext(ClusterView view, Copy leader, List<Copy> copies) {
    Membership members = leader.membership();
    List<Copy> diverged = copies.stream().filter(Copy::hasDiverged).toList();
    List<String> divergedHosts = diverged.stream().map(Copy::host).toList();
    requested.stream().filter(host -> !divergedHosts.contains(host)).forEach(replaced::add);
    if (!Collections.disjoint(replaced, divergedHosts)) {
      throw new RefusedException(problem(Cause.DIVERGED_AGAIN).withHosts(divergedHosts));
    }
    Set<String> unfinished = new TreeSet<>(requested);
    unfinished.removeIf(host -> !members.contains(NodeId.of(host)));
    copies.stream()
        .filter(copy -> agrees(copy) && copy.isVoterIn(members))
        .forEach(copy -> unfinished.remove(copy.host()));
    copies.stream()
        .filter(copy -> copy.report().getComparing())
        .forEach(copy -> unfinished.add(copy.host()));
    if (!unfinished.isEmpty()) {
      return waitsFor("the replicas on " + unfinished + " are being filled or compared");
    } else if (diverged.isEmpty()) {
      return NO_OBSTACLE;
    } else if (!leader.report().getCanRefill()) {
      return waitsFor(
          "the leader " + leader.host() + " has no snapshot of the group's history yet");
    }
    Copy next = diverged.get(0);
    long others =
        view.ready(next.report().getGroup()).stream()
            .filter(copy -> !copy.host().equals(next.host()) && copy.isVoterIn(members))
            .count();
    if (members.isJoint()
        || (members.voters().size() > 2 && 2 * others <= members.voters().size())) {
      return List.of(problem(Cause.VOTE_NEEDED).withHost(next.host()));
    }
    List<Problem> obstacles =
        call.send(
            view, next.host(), AdminRequest.newBuilder().setReplaceReplica(Recovery.replica(next)));
    if (obstacles.isEmpty()) {
      requested.add(next.host());
    }
    return obstacles.isEmpty() ? waitsFor(next.host() + " is replacing its replica") : obstacles;
  }

  /** A host of commit 5d9801118 doesn't report the difference, but calls only the outvoted replicas diverged. */
  private static boolean differ(Copy source, List<Copy> copies) {
    return source.report().getReplicasDiffer()
        || (!source.hasDiverged() && copies.stream().anyMatch(Copy::hasDiverged));
  }

  private static boolean agrees(Copy copy) {
    return !copy.hasDiverged() && !copy.report().getComparing();
  }

  private Problem problem(Cause cause) {
    return Problem.of(cause).withGroup(name);
  }

  private List<Problem> waitsFor(String step) {
    return List.of(Obstacles.inProgress(step).withGroup(name));
  }
}
