package io.balsa.raft.pods;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the members of a group equal to the pods of a {@link StatefulSet}. Start it on every pod.
 *
 * <ul>
 *   <li>The first pods vote, and are never removed. A voter that has lost its volume is a learner until it has caught up.
 *   <li>Further pods are learners, and are removed when they have been silent for some time. A partition looks the same as
 *       scaling down, but neither changes the quorum.
 * </ul>
 *
 * <p>A pod without a leader asks the voters to probe it. The leader acts only on the response that it gets from the pod's
 * own DNS name, so the request needs no permission. The group's {@linkplain Membership.Data#group data} is a random id,
 * which keeps out volumes of an earlier group.
 */
public final class PodMembership {
  private static final Logger log = LoggerFactory.getLogger(PodMembership.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final int PROBE_BYTES_MAX = 256;

  /** Precedes the sender's name in a request. No request of a client begins with this byte. */
  private static final Bytes PROBE = Bytes.wrap(new byte[] {0x7f});

  /** Follows the name in the response of a voter without data. Other pods send the id of their group, which is empty at first. */
  private static final Bytes LOST_VOLUME = Bytes.utf8("lost");

  private final RaftNode<?> node;
  private final StatefulSet pods;
  private final SortedSet<NodeId> votingPods;
  private final Transport.Dialer dialer;
  private final Duration removeAfter;
  private final RaftRuntime.Lane lane;

  /** The pods that have sent a request since the last round. */
  private final Set<NodeId> callers = new ConcurrentSkipListSet<>();

  // The following fields are used only on the lane.
  private final Map<NodeId, Contact> contacts = new TreeMap<>();
  private final Set<NodeId> reportedStrangers = new TreeSet<>();

  /** A leader's last sign of life of a member. */
  private record Contact(long term, long matchIndex, long nanos) {}

  private PodMembership(
      RaftNode<?> node, StatefulSet pods, Transport.Dialer dialer, Duration removeAfter) {
    this.node = node;
    this.pods = pods;
    this.votingPods = pods.initialMembership().voters();
    this.dialer = dialer;
    this.removeAfter = removeAfter;
    this.lane = node.runtime().lane("balsa-pods");
  }

  /**
   * Manages the members until the node stops. Doesn't block.
   *
   * @param node started with {@link StatefulSet#initialMembership} and the default bootstrap quorum
   * @param service receives all other requests of clients; it needn't have a group
   * @param dialer reaches the other pods, and is closed when the node stops
   * @param removeAfter how long a learner may be silent. Its removal ends its session, so choose at least the sessions' TTL
   */
  public static void start(
      RaftNode<?> node,
      StatefulSet pods,
      ClientService service,
      Transport.Dialer dialer,
      Duration removeAfter) {
    PodMembership membership = new PodMembership(node, pods, dialer, removeAfter);
    node.transport()
        .serveClients(
            (client, request) ->
                request.startsWith(PROBE) && request.size() <= PROBE_BYTES_MAX
                    ? CompletableFuture.completedFuture(
                        membership.respond(request.slice(PROBE.size())))
                    : service.handle(client, request));
    log.info(
        "{} must start together (podManagementPolicy: Parallel). New and removed pods, and those without data, are added automatically",
        membership.votingPods);
    membership.lane.execute(membership::probe);
    var unused =
        node.stopped()
            .whenComplete(
                (done, failure) -> {
                  membership.lane.shutdown();
                  dialer.close();
                });
  }

  private Bytes respond(Bytes request) {
    NodeId caller = NodeId.of(request.toUtf8());
    if (pods.contains(caller)) {
      callers.add(caller);
    }
    NodeStatus status = node.status();
    boolean isLost = false;
    Bytes state = isLost ? LOST_VOLUME : status.membership().data().group();
    return Bytes.utf8(status.self() + " " + state.toUtf8());
  }

  /** Starts a round. Its change expects the membership from before the probes, so late responses have no effect. */
  private void probe() {
    NodeStatus status = node.status();
    Set<NodeId> targets = new TreeSet<>();
    if (status.isLeader()) {
      targets.addAll(callers);
      targets.addAll(status.membership().members());
    } else if (status.leader().isEmpty() || !status.membership().contains(status.self())) {
      targets.addAll(votingPods);
    }
    callers.clear();
    targets.remove(status.self());
    Map<NodeId, Bytes> responses = new ConcurrentSkipListMap<>();
    var unused =
        CompletableFuture.allOf(
                targets.stream().map(pod -> ask(pod, responses)).toArray(CompletableFuture[]::new))
            .whenComplete(
                (done, unreachable) -> lane.execute(() -> onResponses(status, responses)));
  }

  /** DNS can still return a former address of the pod, which another pod may have by now. */
  private CompletableFuture<?> ask(NodeId pod, Map<NodeId, Bytes> responses) {
    Bytes name = Bytes.utf8(pod + " ");
    return dialer
        .request(pods.endpoint(pod), Bytes.utf8(PROBE.toUtf8() + node.status().self()), TIMEOUT)
        .whenComplete(
            (response, failure) -> {
              if (failure == null && response.startsWith(name)) {
                responses.put(pod, response.slice(name.size()));
              } else {
                dialer.disconnect(pods.endpoint(pod));
              }
            });
  }

  private void onResponses(NodeStatus status, Map<NodeId, Bytes> responses) {
    lane.schedule(PAUSE, this::probe);
    Membership current = status.membership();
    if (!status.isLeader() || current.isJoint()) {
      return;
    }
    Bytes groupId = current.data().group();
    MembershipChange unchanged = MembershipChange.keepingMembers(status.membershipId(), current);
    if (groupId.isEmpty()) {
      Bytes newId = Bytes.utf8(Long.toHexString(node.runtime().secureRandom().nextLong()));
      var unused =
          node.changeMembership(unchanged.withData(new Membership.Data(new TreeMap<>(), newId)));
      return;
    }
    responses.entrySet().removeIf(pod -> isStranger(pod.getKey(), pod.getValue(), groupId));
    responses.put(status.self(), groupId);
    MembershipChange change = plan(status, responses);
    if (!change.equals(unchanged)) {
      var unused = node.changeMembership(change); // After a failure, the next round plans again.
    }
  }

  private boolean isStranger(NodeId pod, Bytes response, Bytes groupId) {
    boolean isStranger = !List.of(groupId, Bytes.EMPTY, LOST_VOLUME).contains(response);
    if (isStranger && reportedStrangers.add(pod)) {
      log.error(
          "{} can't join: its volume belongs to another group. Delete the volume and the pod", pod);
    }
    return isStranger;
  }

  private MembershipChange plan(NodeStatus status, Map<NodeId, Bytes> responses) {
    Membership current = status.membership();
    SortedSet<NodeId> voters = new TreeSet<>(current.voters());
    voters.removeIf(pod -> responses.getOrDefault(pod, Bytes.EMPTY).equals(LOST_VOLUME));
    if (voters.containsAll(votingPods) && responses.keySet().containsAll(votingPods)) {
      voters.retainAll(votingPods); // if their number was lowered
    }
    SortedSet<NodeId> learners = current.members();
    learners.addAll(responses.keySet());
    learners.removeAll(voters);
    learners.removeIf(
        pod -> !votingPods.contains(pod) && isGone(pod, status, responses.containsKey(pod)));
    SortedSet<NodeId> promotable = new TreeSet<>(learners);
    promotable.retainAll(votingPods);
    Map<NodeId, String> endpoints = new TreeMap<>();
    learners.stream()
        .filter(pod -> !current.contains(pod))
        .forEach(pod -> endpoints.put(pod, pods.endpoint(pod)));
    return new MembershipChange(
            Optional.of(status.membershipId()), voters, learners, promotable, true)
        .withEndpoints(endpoints);
  }

  /** Replication is also a sign of life, because it continues while DNS fails. Each leader counts from its election. */
  private boolean isGone(NodeId pod, NodeStatus status, boolean hasResponded) {
    Contact now =
        new Contact(
            status.term(), status.matchIndex().getOrDefault(pod, 0L), node.runtime().nanoTime());
    Contact last = contacts.get(pod);
    if (hasResponded
        || last == null
        || last.term() != now.term()
        || last.matchIndex() != now.matchIndex()) {
      contacts.put(pod, now);
      return false;
    }
    return now.nanos() - last.nanos() > removeAfter.toNanos();
  }
}
