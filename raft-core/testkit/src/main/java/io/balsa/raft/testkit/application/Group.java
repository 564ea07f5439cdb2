package io.balsa.raft.testkit.application;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A Raft group that runs beside the default group on some of the hosts, and the operator who restarts, removes, deletes and adds
 * its replicas.
 */
final class Group {
  /** After this number of election timeouts, a leader must know that a follower doesn't apply its entries. */
  private static final int LAG_ELECTIONS = 4;

  /** The number of election timeouts in which a majority on healthy hosts must have a leader. */
  private static final int LEADERLESS_ELECTIONS = 10;

  final Stage stage;
  final GroupId id;
  private Membership initial;
  private final List<Replica<?>> replicas = new ArrayList<>();
  private final Map<NodeId, Long> directories = new TreeMap<>();
  private final TreeMap<Long, NodeId> leaders = new TreeMap<>();
  private final boolean changesMembers;

  /** Whether this run deletes the first replica at random times. The other replicas then remain voters, and are a majority. */
  private final boolean deletes;

  /** The last term in which a fault or a requested transfer explains a change of the leader. */
  private long disturbedTerm;

  Group(
      Stage stage,
      GroupId id,
      List<NodeId> hosts,
      BiFunction<Group, NodeId, Replica<?>> newReplica) {
    this.stage = stage;
    this.id = id;
    this.initial =
        Membership.ofVoters(hosts)
            .withPriorities(stage.oneIn(2) ? Map.of(stage.pick(hosts), 1) : Map.of());
    this.changesMembers = stage.oneIn(2);
    this.deletes = !changesMembers && hosts.size() > 2 && stage.oneIn(2);
    hosts.forEach(host -> replicas.add(newReplica.apply(this, host)));
  }

  Membership initial() {
    return initial;
  }

  /** Opens the replica. The operator creates the group once it knows the directories of all its hosts. */
  void onStarted(Replica<?> replica, long directory) {
    if (directories.size() == replicas.size()) {
      replica.openSoon();
      return;
    }
    directories.put(replica.id, directory);
    if (directories.size() == replicas.size()) {
      initial = initial.withDirectories(directories);
      replicas.forEach(Replica::openSoon);
    }
  }

  List<Replica<?>> replicas() {
    return replicas;
  }

  /** Starts the clients and the operator for the current phase. */
  void start() {

    stage.repeat(
        stage.elections(stage.pick(List.of(1, 2, 8))) / 2, () -> withOpenReplica(Replica::work));
    stage.repeat(stage.elections(stage.pick(List.of(4, 16))), () -> withOpenReplica(this::operate));
    if (deletes && stage.phase() == Stage.Phase.FAULTS) {
      stage.repeat(stage.elections(4), () -> withOpenReplica(this::moveFirstReplica));
    }
  }

  /** Returns whether this run never removes or deletes a replica of the group, so that no replica can miss an upgrade. */
  boolean keepsMembers() {
    return !changesMembers && !deletes;
  }

  private void moveFirstReplica(Replica<?> through) {
    Replica<?> first = replicas.get(0);
    NodeStatus status = through.node().status();
    if (through != first) {
      change(through, first.id, !status.membership().contains(first.id));
    } else if (status.commitIndex() > 0 && first instanceof LedgerReplica) {
      first.delete();
    }
  }

  private void withOpenReplica(Consumer<Replica<?>> action) {
    Replica<?> replica = stage.pick(replicas);
    if (replica.isOpen()) {
      action.accept(replica);
    }
  }

  private void operate(Replica<?> replica) {
    NodeId other = stage.pick(replicas).id;
    switch (stage.random.nextInt(changesMembers && stage.phase() == Stage.Phase.FAULTS ? 10 : 3)) {
      case 0, 1 -> replica.close();
      case 2 -> {
        replica.note("transfers its leadership to " + other);
        onDisturbed(replica);
        replica
            .calls()
            .add(
                "transferLeadership",
                replica.node().transferLeadership(other),
                IllegalStateException.class,
                done -> {});
      }
      case 3 -> replica.leave();
      case 4, 5 -> {
        if (replica.node().status().membership().voters().size() > 1) {
          change(replica, other, false);
        }
      }
      default -> change(replica, other, true);
    }
  }

  private void change(Replica<?> replica, NodeId member, boolean adds) {
    replica.note((adds ? "adds " : "removes ") + member);
    var future =
        adds
            ? replica.node().addMember(member, member.value())
            : replica.node().removeMember(member);
    // Allows an IllegalArgumentException, because a repeated removal can find that the member has
    // become the only voter.
    replica
        .calls()
        .add(
            "a membership change",
            future,
            IllegalArgumentException.class,
            outcome -> {
              if (outcome instanceof Outcome.Committed<Membership> committed) {
                stage.check(
                    !committed.result().isJoint() && committed.result().contains(member) == adds,
                    "ChangeOutcome",
                    "%s has %s %s with the result %s",
                    replica,
                    adds ? "added" : "removed",
                    member,
                    committed);
              }
            });
  }

  /** Called when the application stops a replica or asks it for a transfer. A group that loses its majority also loses its leader. */
  void onDisturbed(Replica<?> replica) {
    NodeStatus status = replica.node().status();
    if (status.role() != Role.FOLLOWER || !hasMajority()) {
      disturbedTerm = Math.max(status.term(), leaders.isEmpty() ? 0 : leaders.lastKey());
    }
  }

  private boolean hasMajority() {
    return 2 * replicas.stream().filter(Replica::isOpen).count() > replicas.size();
  }

  void onStatus(Replica<?> replica, NodeStatus status) {
    stage
        .world
        .trace()
        .log(
            replica.id.value(),
            () ->
                "%s is %s in term %d: %s"
                    .formatted(id, status.role(), status.term(), status.membership()));
    if (!status.isLeader()) {
      if (replica.id.equals(leaders.get(status.term()))) {
        disturbedTerm = Math.max(disturbedTerm, status.term()); // It has lost its majority.
      }
      return;
    }
    NodeId known = leaders.putIfAbsent(status.term(), replica.id);
    stage.check(
        known == null || known.equals(replica.id),
        "ElectionSafety",
        "%s and %s lead in term %d",
        replica,
        known,
        status.term());
    if (known == null && stage.phase() == Stage.Phase.HEALTHY_HOSTS) {
      boolean isVoluntary =
          status.term() - 1 > disturbedTerm && leaders.containsKey(status.term() - 1);
      stage.check(
          !isVoluntary || replica.blockedNanos() < stage.elections(LAG_ELECTIONS),
          "SuccessorCanServe",
          "%s has replaced a healthy leader, although its state machine is blocked",
          replica);
    }
    if (!replica.isOpen() || !hasMajority()) {
      disturbedTerm = Math.max(disturbedTerm, status.term());
    }
  }

  /** Closes the leader or its followers for good. The others must notice, even if the group is quiescent. */
  void closeSomeReplicas() {
    if (replicas.size() > 1 && stage.oneIn(2)) {
      leader().ifPresent(this::awaitStepDown);
    } else {
      awaitFailover();
    }
  }

  private void awaitStepDown(Replica<?> leader) {
    replicas.stream().filter(replica -> replica != leader).forEach(Replica::close);
    stage.check(
        stage.world.await(() -> leader().isEmpty(), stage.elections(LEADERLESS_ELECTIONS)),
        "CheckQuorum",
        "%s still leads, although its followers were closed",
        leader);
  }

  private void awaitFailover() {
    leader().ifPresent(Replica::close);
    stage.check(
        !hasMajority()
            || stage.world.await(() -> leader().isPresent(), stage.elections(LEADERLESS_ELECTIONS)),
        "Progress",
        "%s doesn't replace its closed leader",
        id);
  }

  private Optional<Replica<?>> leader() {
    return replicas.stream()
        .filter(replica -> replica.isOpen() && replica.node().status().isLeader())
        .findFirst();
  }

  /** Adds a removed replica again, if there is one. Describes what is missing until all replicas are equal and idle. */
  Optional<String> settle() {
    Replica<?> leader = leader().orElse(null);
    if (leader == null || !replicas.stream().allMatch(Replica::isOpen)) {
      return Optional.of(id + " lacks a leader or a replica");
    }
    NodeStatus led = leader.node().status();
    for (Replica<?> replica : replicas) {
      if (!led.membership().contains(replica.id)) {
        var _ = leader.node().addMember(replica.id, replica.id.value());
      }
      if (!led.membership().isVoter(replica.id)
          || replica.node().status().appliedIndex() < led.lastIndex()) {
        return Optional.of(replica + " doesn't catch up");
      }
    }
    return replicas.stream().flatMap(replica -> replica.unsettled().stream()).findFirst();
  }

  @Override
  public String toString() {
    return replicas.stream()
        .map(replica ->
            replica.isOpen() ? replica.node().status().toString() : replica + " is closed")
        .collect(Collectors.joining("\n"));
  }
}
