package io.balsa.raft.driver;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.HostHeartbeat;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.liveness.HostFailureDetector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the host's events to the affected groups, and carries out one {@code Ready} of each group per iteration. Only
 * this class calls the cores, and {@link EventLoop} calls this class on one thread at a time.
 */
final class HostEventHandler implements EventLoop.Handler {
  private final LongSupplier clock;
  private final HostMemory memory;
  private final OutboundBatch outbox;
  private final HostPeers peers;
  private final HostFailureDetector failureDetector;
  private final FatalErrorHandler failStop;
  private final Map<GroupId, GroupEventHandler<?>> groups = new HashMap<>();

  /** The groups without events in this iteration, ordered by deadline. An idle group uses no CPU until its deadline. */
  private final TreeSet<GroupEventHandler<?>> byDeadline = new TreeSet<>();

  private final List<GroupEventHandler<?>> touched = new ArrayList<>();

  private long now;
  private Optional<Input.Identified> identified = Optional.empty();

  private final LongAdder iterations = new LongAdder();

  /** Whether an iteration has thrown an exception. No iteration may run after that, because the state is unreliable. */
  private boolean failed;

  HostEventHandler(
      LongSupplier clock,
      HostMemory memory,
      PeerSender peerSender,
      HostPeers peers,
      HostFailureDetector failureDetector,
      FatalErrorHandler failStop) {
    this.clock = clock;
    this.memory = memory;
    this.outbox = new OutboundBatch(peerSender);
    this.peers = peers;
    this.failureDetector = failureDetector;
    this.failStop = failStop;
  }

  long iterations() {
    return iterations.sum();
  }

  @Override
  public void run(List<InboxItem> items) {
    int handledItems = 0;
    try {
      Invariant.check(!failed, "the event loop has already failed");
      // The clock is read after the inbox was drained, so all items arrived before this time.
      now = clock.getAsLong();
      for (; handledItems < items.size(); handledItems++) {
        items.get(handledItems).onLoop(this);
      }
      if (!items.isEmpty() || nextDeadline() <= now) {
        iterations.increment();
        finishIteration();
      }
    } catch (Throwable t) {
      fail(items.subList(handledItems, items.size()), t);
    }
  }

  @Override
  public void fail(List<InboxItem> items, Throwable cause) {
    failed = true;
    failStop.fail("the event loop failed", cause);
    for (InboxItem item : items) {
      item.onDiscard(new NodeStoppedException("the event loop failed", cause));
    }
  }

  long now() {
    return now;
  }

  void add(GroupEventHandler<?> group) {
    if (group.awaitsStart()) {
      group.endAwaitingStart();
      groups.put(group.group(), group);
      memory.add(group.cache());
      touch(group);
      group.step(identified.orElseThrow(), now);
    }
  }

  void onIdentified(Input.Identified input) {
    identified = Optional.of(input);
    for (GroupEventHandler<?> group : groups.values()) {
      touch(group);
      group.step(input, now);
    }
  }

  /**
   * Removes a closed group. If the group is quiescent, first wakes its replicas on other hosts. These hosts monitor
   * only this host as a whole, and wouldn't notice that one group was closed.
   */
  void remove(GroupEventHandler<?> group) {
    group.endAwaitingStart();
    if (owns(group) && !group.monitoredPeers().isEmpty()) {
      wake(group);
      finishIteration(group);
      outbox.flush();
    }
    if (groups.remove(group.group(), group)) {
      byDeadline.remove(group);
      touched.remove(group);
      memory.remove(group.cache());
      group.monitoredPeers().forEach(failureDetector::stopMonitoring);
      peers.onClosed(group.group());
    }
  }

  /** Submits these groups' commit indexes to the log writer, so that after a restart they can apply their logs without a leader. */
  void persistCommitHints(List<GroupId> ids) {
    for (GroupId id : ids) {
      GroupEventHandler<?> group = groups.get(id);
      if (group != null) {
        touch(group);
        group.persistCommitHint();
      }
    }
    finishIteration();
  }

  @Nullable GroupEventHandler<?> group(GroupId id) {
    return groups.get(id);
  }

  List<GroupEventHandler<?>> groups() {
    return List.copyOf(groups.values());
  }

  /** Includes the group in the current iteration. Call this method before changing the group. */
  void touch(GroupEventHandler<?> group) {
    if (group.touch()) {
      byDeadline.remove(group);
      touched.add(group);
    }
  }

  /** Handles a message that belongs to no group. */
  void onHostMessage(NodeId from, Message message) {
    switch (message) {
      case HostHeartbeat heartbeat -> onHostHeartbeat(from, heartbeat);
      case Message.Ping ping ->
          outbox.add(from, GroupId.HOST, peers.roundTrips().responseTo(ping, now));
      case Message.Pong pong -> peers.roundTrips().onPong(from, pong, now);
      default -> {}
    }
  }

  /**
   * Records a peer's heartbeat. If the peer has restarted, wakes all quiescent groups that monitor it. That includes leaders that
   * still have a quorum, because a peer that has lost its disk doesn't know which nodes to contact.
   *
   * <p>A restart goes unnoticed if it precedes the first heartbeat, or the group's quiescence. But a quiescent follower monitors its
   * leader, so a leader also wakes if the peer expects no heartbeats.
   */
  private void onHostHeartbeat(NodeId from, HostHeartbeat heartbeat) {
    boolean hasRestarted = failureDetector.onHeartbeat(from, heartbeat, now);
    if (hasRestarted || (!heartbeat.expectsHeartbeats() && failureDetector.isNeeded(from))) {
      for (GroupEventHandler<?> group : groups.values()) {
        if (group.monitoredPeers().contains(from) && (hasRestarted || group.isLeader())) {
          wake(group);
        }
      }
    }
  }

  private void wake(GroupEventHandler<?> group) {
    touch(group); // The group's deadline may change only while the group isn't in byDeadline.
    group.step(new Input.Wake(), now);
  }

  private void wakeGroupsMonitoring(NodeId peer) {
    for (GroupEventHandler<?> group : groups.values()) {
      if (group.monitoredPeers().contains(peer)) {
        touch(group);
        group.step(new Input.PeerSilent(peer), now);
      }
    }
  }

  /** Returns whether the group is still open. */
  boolean owns(GroupEventHandler<?> group) {
    return groups.get(group.group()) == group;
  }

  @Override
  public long nextDeadline() {
    long groupDeadline = byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.first().deadline();
    return Math.min(groupDeadline, failureDetector.nextDeadline());
  }

  private void finishIteration() {
    if (failureDetector.nextDeadline() <= now) {
      failureDetector
          .tick(now, (peer, heartbeat) -> outbox.add(peer, GroupId.HOST, heartbeat))
          .forEach(this::wakeGroupsMonitoring);
    }
    while (!byDeadline.isEmpty() && byDeadline.first().deadline() <= now) {
      touch(byDeadline.first());
    }
    for (GroupEventHandler<?> group : touched) {
      finishIteration(group);
    }
    touched.clear();
    outbox.flush();
    memory.trimCaches();
  }

  private void finishIteration(GroupEventHandler<?> group) {
    List<NodeId> before = group.monitoredPeers();
    group.finishIteration(now, outbox);
    List<NodeId> after = group.monitoredPeers();
    if (!before.equals(after)) {
      before.forEach(failureDetector::stopMonitoring);
      after.forEach(peer -> failureDetector.monitor(peer, now));
    }
    byDeadline.add(group);
  }
}
