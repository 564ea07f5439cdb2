package io.balsa.raft.server.admin;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/** One call of {@code RaftAdmin.repairGroup}. Replaces one replica at a time, so that the group keeps its quorum. Not thread-safe. */
public final class GroupRepair {
  private final AdminCalls calls;
  private final String name;
  private final String kept;

  /**
   * {@code requested} has the hosts that have agreed to replace their diverged replica. {@code replaced} has those that were
   * later seen without it.
   */
  private final Set<String> requested = new HashSet<>();

  private final Set<String> replaced = new HashSet<>();

  /** @param kept the host whose state the group keeps; empty for the state that it serves */
  public GroupRepair(AdminCalls calls, String name, String kept) {
    this.calls = calls;
    this.name = name;
    this.kept = kept;
  }

  /** Takes the next step. Returns {@code NO_OBSTACLE} when no replica that answers differs, and otherwise what the repair waits for. */
  public String advance() {
    ClusterView view = calls.observe(true);
    if (view.metadata().isBlank()) {
      return "no host with the metadata answers: " + view.problems();
    }
    long group =
        view.metadata()
            .named(name)
            .filter(each -> each.getState() == GroupRecord.State.LIVE)
            .findAny()
            .orElseThrow(() ->
                new IllegalStateException("there is no group " + name + ". Nothing was changed"))
            .getId();
    Copy leader = view.leader(group).orElse(null);
    if (leader == null) {
      return name + " has no leader";
    }
    List<Copy> copies =
        view.ready(group).stream().filter(copy -> !copy.report().getWitness()).toList();
    String sourceHost = kept.isEmpty() ? leader.host() : kept;
    Copy source =
        copies.stream().filter(copy -> copy.host().equals(sourceHost)).findAny().orElse(null);
    if (source == null) {
      return kept + " has no running replica of " + name + " with data";
    } else if (kept.isEmpty() && !agrees(source)) {
      return "no replica with the history of %s leads it. Start the silent hosts, or name the host whose state the group should keep"
          .formatted(name);
    } else if (kept.isEmpty()
        && !source.report().getLostHistory().isEmpty()
        && copies.stream().anyMatch(Copy::hasDiverged)) {
      throw new IllegalStateException(
          "%s has lost its history, and its replicas differ. Name the host whose state it should keep"
              .formatted(name));
    } else if (!agrees(source) || !source.report().getLostHistory().isEmpty()) {
      String obstacle =
          send(view, source, AdminRequest.newBuilder().setKeepReplica(Recovery.replica(source)));
      return obstacle.isEmpty() ? name + " is adopting the state of " + sourceHost : obstacle;
    }
    return replaceNext(view, leader, copies);
  }

  private String replaceNext(ClusterView view, Copy leader, List<Copy> copies) {
    Membership members = leader.membership();
    List<Copy> diverged = copies.stream().filter(Copy::hasDiverged).toList();
    List<String> divergedHosts = diverged.stream().map(Copy::host).toList();
    requested.stream().filter(host -> !divergedHosts.contains(host)).forEach(replaced::add);
    if (!Collections.disjoint(replaced, divergedHosts)) {
      throw new IllegalStateException(
          "a replica of %s has diverged again after its repair. Correct the code first; see the status"
              .formatted(name));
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
      return "the replicas on " + unfinished + " are being filled or compared";
    } else if (diverged.isEmpty()) {
      return NO_OBSTACLE;
    } else if (!leader.report().getCanRefill()) {
      return "the leader " + leader.host() + " has no snapshot of the group's history yet";
    }
    Copy next = diverged.get(0);
    long others =
        view.ready(next.report().getGroup()).stream()
            .filter(copy -> !copy.host().equals(next.host()) && copy.isVoterIn(members))
            .count();
    if (members.isJoint()
        || (members.voters().size() > 2 && 2 * others <= members.voters().size())) {
      return "%s needs the vote of %s. Start its other voters, or replace their hosts"
          .formatted(name, next.host());
    }
    String obstacle =
        send(view, next, AdminRequest.newBuilder().setReplaceReplica(Recovery.replica(next)));
    if (obstacle.isEmpty()) {
      requested.add(next.host());
    }
    return obstacle.isEmpty() ? next.host() + " is replacing its replica" : obstacle;
  }

  private static boolean agrees(Copy copy) {
    return !copy.hasDiverged() && !copy.report().getComparing();
  }

  private String send(ClusterView view, Copy copy, AdminRequest.Builder request) {
    return calls.send(Objects.requireNonNull(view.endpoints().get(copy.host())), request);
  }
}
