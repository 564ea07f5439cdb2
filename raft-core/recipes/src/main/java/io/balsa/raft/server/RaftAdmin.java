package io.balsa.raft.server;

import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the groups of the hosts that a client finds, which must all {@linkplain RaftServer.Builder#allowAdministration
 * allow it}. Not thread-safe.
 *
 * <p>Each method blocks until its goal is reached, and is idempotent: after an exception or a crash of any party, repeat the
 * call. It throws an {@link IllegalArgumentException} if the request is impossible, and an {@link IllegalStateException} if it
 * is refused, interrupted, or waits longer than the client's timeout for one group. The time in which a new replica catches up
 * doesn't count, unless it makes no progress for twenty timeouts.
 *
 * <p>A host that receives replicas must be running. It is named by the endpoint at which its peers and this client reach it.
 */
public final class RaftAdmin {
  private static final Logger log = LoggerFactory.getLogger(RaftAdmin.class);

  private final Reconciler reconciler;

  private RaftAdmin(RaftClient client) {
    reconciler = new Reconciler(client);
  }

  /** Returns an administrator that works until the client is closed. */
  public static RaftAdmin of(RaftClient client) {
    return new RaftAdmin(client);
  }

  /** Returns the hosts that answer, sorted by id. Costs a linearizable read on each replica. */
  public List<HostStatus> status() {
    return List.copyOf(view(List.of()).hosts.values());
  }

  /** Returns the groups of which the answering hosts have replicas. */
  public SortedSet<GroupId> groups() {
    return view(List.of()).groups();
  }

  /** Waits until all replicas of a host have caught up, for example during a rolling restart. */
  public void awaitReady(String endpoint) {
    reconciler.run(
        AdminRequest.ALL,
        List.of(endpoint),
        view -> {
          NodeId host = view.idAt(endpoint);
          for (GroupId group : view.groups()) {
            boolean isMember =
                view.newest(group)
                    .map(newest -> newest.membership().contains(host))
                    .orElse(view.host(host).replicas().containsKey(group));
            if ((isMember || !view.host(host).isServer())
                && !view.isDeleted(group)
                && !view.has(group, host, ReplicaStatus::isReady)) {
              throw new Reconciler.Pending(group + " isn't ready on " + host + "; see the status");
            }
          }
        });
  }

  /** Creates a group with a voter on each of these hosts, and waits for its leader. Never use an id for a second group. */
  public void createGroup(GroupId group, Collection<String> endpoints) {
    run(group, endpoints, steps -> steps.create(endpoints));
  }

  /** Deletes a group and its data. A minority of its hosts may be down; {@link #repair} frees their space later. */
  public void deleteGroup(GroupId group) {
    reconciler.run(group, List.of(), view -> new GroupSteps(reconciler, view, group).delete());
  }

  /** Adds a voter, and waits until it has caught up. For a member, sets its endpoint, and readmits it if it has lost its data. */
  public void addMember(GroupId group, String endpoint) {
    run(group, List.of(endpoint), steps -> steps.add(endpoint));
  }

  /**
   * Removes a member, which may be down, unless the group would lose its majority. A server deletes the replica. A single node
   * {@linkplain io.balsa.raft.RaftNode#leave leaves}.
   */
  public void removeMember(GroupId group, NodeId member) {
    run(group, List.of(), steps -> steps.remove(member));
  }

  /**
   * Replaces a voter, which may be down, once the new replica has caught up. The new voter inherits the priority. If the target
   * is a voter and {@code from} isn't, the move counts as complete, even if {@code from} has never been a member.
   */
  public void moveReplica(GroupId group, NodeId from, String toEndpoint) {
    log.info("moving {} from {} to {}", group, from, toEndpoint);
    run(group, List.of(toEndpoint), steps -> steps.move(from, toEndpoint));
  }

  /**
   * Spreads the replicas and leaders of all groups evenly over exactly these hosts, after a {@link #repair} of the running
   * members. This fills new hosts and drains all others, which may be down. Each group keeps its number of voters, and loses
   * the learners that won't be promoted. One replica moves at a time.
   */
  public void rebalance(Collection<String> endpoints) {
    SortedMap<NodeId, String> hosts = view(endpoints).idsAt(endpoints);
    failIfAny(repairRunningMembers());
    ClusterView view;
    Optional<Placement.Move> next;
    do {
      view =
          reconciler.until(AdminRequest.ALL, endpoints, all -> all.groups().forEach(all::leader));
      next = Placement.nextReplica(view, hosts.keySet());
      next.ifPresent(
          move ->
              moveReplica(move.group(), move.from(), Objects.requireNonNull(hosts.get(move.to()))));
    } while (next.isPresent());
    view.groups().forEach(group -> run(group, List.of(), GroupSteps::removeLearners));
    balanceLeaders();
  }

  /**
   * Refills the running members that have lost their data, and deletes replicas that were removed while their host was down. If
   * this fails for a group, the others are still repaired.
   *
   * @throws IllegalStateException also if, at the end, a member other than a witness doesn't answer or has no working replica
   */
  public void repair() {
    List<String> failures = repairRunningMembers();
    ClusterView view = view(List.of());
    for (var member : view.failedMembers().entrySet()) {
      failures.add(
          view.hosts.containsKey(member.getKey())
              ? "%s has no working replica of %s; see its log"
                  .formatted(member.getKey(), member.getValue())
              : "%s doesn't answer, but is a member of %s. Start it and repeat the call, or rebalance without it"
                  .formatted(member.getKey(), member.getValue()));
    }
    failIfAny(failures);
  }

  private List<String> repairRunningMembers() {
    List<String> failures = new ArrayList<>();
    for (GroupId group : groups()) {
      try {
        reconciler.run(group, List.of(), view -> new GroupSteps(reconciler, view, group).repair());
      } catch (IllegalStateException e) {
        log.warn("can't repair {}", e.getMessage());
        failures.add(String.valueOf(e.getMessage()));
      }
    }
    return failures;
  }

  private static void failIfAny(List<String> failures) {
    if (!failures.isEmpty()) {
      throw new IllegalStateException(String.join("\n", failures));
    }
  }

  /** Spreads the leaders over the voters that are ready, as far as the priorities allow. Skips groups without a leader. */
  public void balanceLeaders() {
    Placement.leaders(view(List.of())).forEach(this::transferLeadership);
  }

  /** Makes a voter the leader, as soon as it is ready. A voter with a higher priority takes the leadership back. */
  public void transferLeadership(GroupId group, NodeId target) {
    run(group, List.of(), steps -> steps.lead(target));
  }

  /** Sets a member's election priority, from 0 to {@link Membership#PRIORITY_MAX}. */
  public void setPriority(GroupId group, NodeId member, int priority) {
    run(group, List.of(), steps -> steps.prioritize(member, priority));
  }

  /**
   * Recovers a group that has lost its majority for good: the most up-to-date survivor becomes the only voter, and the other
   * replicas are deleted. <b>Commands that no survivor has received are lost.</b> Afterwards, {@linkplain #addMember add
   * members}, and restart the clients. Doesn't change a group that has a majority.
   *
   * @param lost all members that don't answer, or have no data. <b>Don't start a majority of them with their old data</b>: until
   *     they reach the recovered group, they accept commands, which are lost
   */
  public void recoverGroup(GroupId group, Collection<NodeId> lost) {
    run(group, List.of(), steps -> steps.recover(lost));
  }

  /**
   * Executes a command line, such as {@code move 3 n1 10.0.0.4:7000}, and returns the text to print.
   *
   * @throws IllegalArgumentException with a list of the commands, if the command is unknown
   */
  public String execute(List<String> words) {
    return AdminCommands.execute(this, words);
  }

  private ClusterView view(Collection<String> required) {
    return reconciler.until(AdminRequest.ALL, required, view -> {});
  }

  private void run(GroupId group, Collection<String> required, Consumer<GroupSteps> step) {
    reconciler.run(
        group, required, view -> step.accept(new GroupSteps(reconciler, view, group).existing()));
  }
}
