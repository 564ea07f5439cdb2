package io.balsa.raft.server;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.spi.RaftMetrics;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.search.Search;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/**
 * The metrics of a replica for Micrometer:
 * {@code builder.onOpen((group, node) -> new RaftMeters(group, node).bindTo(registry))}. Needs {@code micrometer-core},
 * which this module doesn't include. {@code docs/library/monitoring.md} lists the metrics.
 */
@SuppressWarnings("exports") // Only applications that use this class need Micrometer.
public final class RaftMeters implements MeterBinder {
  private static final String PREFIX = "balsa.raft.";

  private final RaftNode<?> node;
  private final CompletableFuture<Void> stopped;
  private final Tags tags;

  /** @param group the name of the group, which becomes the value of the tag {@code group} */
  public RaftMeters(String group, RaftNode<?> node) {
    this.node = node;
    this.stopped = node.stopped();
    this.tags = Tags.of("node", node.status().self().toString(), "group", group);
  }

  /** Returns the metrics of a whole server, which also count the replicas that can't be opened. */
  public static MeterBinder of(RaftServer server) {
    return registry -> {
      Gauge unhealthy =
          Gauge.builder(PREFIX + "unhealthy.groups", server, host -> host.unhealthyGroups().size())
              .description(
                  "Groups whose replicas on this host have stopped, lack a leader or haven't caught up")
              .tag("node", server.name())
              .register(registry);
      var _ = server.stopped().thenRun(() -> registry.remove(unhealthy));
      for (FormerData.Reason reason : FormerData.Reason.values()) {
        Gauge former =
            Gauge.builder(PREFIX + "former.bytes", server, host -> formerBytes(host, reason))
                .description("The size of the copies that this host keeps of replaced replicas")
                .tag("node", server.name())
                .tag("reason", reason.name().toLowerCase(Locale.ROOT))
                .tag("awaits.operator", String.valueOf(reason.awaitsOperator()))
                .register(registry);
        var _ = server.stopped().thenRun(() -> registry.remove(former));
      }
    };
  }

  private static long formerBytes(RaftServer server, FormerData.Reason reason) {
    return server.formerData().stream()
        .filter(data -> data.reason() == reason)
        .mapToLong(FormerData::sizeBytes)
        .sum();
  }

  /** Registers the metrics, and removes the gauges when the node is closed. A node reports its measurements only to the latest registry. */
  @Override
  public void bindTo(MeterRegistry registry) {
    gauge(
        registry,
        "leader",
        "1 if this node is the leader",
        s -> s.isLeader() && isRunning() ? 1 : 0);
    gauge(registry, "stopped", "1 if this replica has stopped", s -> isRunning() ? 0 : 1);
    gauge(
        registry,
        "has.leader",
        "1 if this node knows a leader",
        s -> s.leader().isPresent() && isRunning() ? 1 : 0);
    gauge(registry, "term", "The current term", NodeStatus::term);
    gauge(registry, "last.index", "The last entry of the log", NodeStatus::lastIndex);
    gauge(
        registry,
        "persisted.index",
        "The last entry that is durable on this node",
        NodeStatus::persistedIndex);
    gauge(
        registry,
        "commit.index",
        "The last entry that is known to be committed",
        NodeStatus::commitIndex);
    gauge(
        registry,
        "applied.index",
        "The last entry that the state machine has applied",
        NodeStatus::appliedIndex);
    gauge(
        registry,
        "queued.bytes",
        "Requests and messages that wait for the event loop",
        NodeStatus::queuedBytes);
    bindLag(registry);
    node.setMetrics(new Recorder(registry, tags));
    node.beforeClose(
        () -> removeGauges(registry)); // They would hide those of the group's next replica.
  }

  /** Returns whether the node still runs. Its status can't tell, because a stopped node keeps its last status. */
  private boolean isRunning() {
    return !stopped.isDone();
  }

  private void removeGauges(MeterRegistry registry) {
    Search.in(registry)
        .name(name -> name.startsWith(PREFIX))
        .tags(tags)
        .gauges()
        .forEach(registry::remove);
  }

  private void gauge(
      MeterRegistry registry, String name, String description, ToDoubleFunction<NodeStatus> value) {
    Gauge.builder(PREFIX + name, node, n -> value.applyAsDouble(n.status()))
        .description(description)
        .tags(tags)
        .register(registry);
  }

  /** Registers a gauge of each peer's replication lag, and updates the set of gauges when the membership changes. */
  private void bindLag(MeterRegistry registry) {
    MultiGauge lag =
        MultiGauge.builder(PREFIX + "follower.lag")
            .description("Entries that the peer lacks, as seen by the leader; 0 on other nodes")
            .tags(tags)
            .register(registry);
    node.addListener(status ->
        lag.register(
            status.membership().members().stream()
                .filter(peer -> !peer.equals(status.self()))
                .map(peer ->
                    MultiGauge.Row.of(
                        Tags.of("peer", peer.toString()), node, n -> lagOf(peer, n.status())))
                .toList(),
            true));
  }

  private static double lagOf(NodeId peer, NodeStatus status) {
    return status.isLeader() ? status.lastIndex() - status.matchIndex().getOrDefault(peer, 0L) : 0;
  }

  private static final class Recorder implements RaftMetrics {
    private final MeterRegistry registry;
    private final Tags tags;
    private final Timer committed;
    private final Timer flushes;
    private final Timer applies;
    private final Counter appliedEntries;
    private final Counter sentEntries;
    private final Counter leaderChanges;

    Recorder(MeterRegistry registry, Tags tags) {
      this.registry = registry;
      this.tags = tags;
      this.committed = timer("proposals", "Time from a proposal until this node has applied it");
      this.flushes = timer("flushes", "Time to write the log and to flush it to the disk");
      this.applies = timer("applies", "Time in which the state machine applies a batch of entries");
      this.appliedEntries = counter("applied.entries", "Entries that this node has applied");
      this.sentEntries = counter("sent.entries", "Entries that this node has sent to its peers");
      this.leaderChanges = counter("leader.changes", "New leaders that this node has learned of");
    }

    private Timer timer(String name, String description) {
      return Timer.builder(PREFIX + name).description(description).tags(tags).register(registry);
    }

    private Counter counter(String name, String description) {
      return Counter.builder(PREFIX + name).description(description).tags(tags).register(registry);
    }

    @Override
    public void onCommitted(long nanos) {
      committed.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void onRefused() {
      countFailure("refused");
    }

    @Override
    public void onRejected(RejectReason reason) {
      countFailure(reason.name().toLowerCase(Locale.ROOT));
    }

    @Override
    public void onUnknown() {
      countFailure("unknown");
    }

    private void countFailure(String reason) {
      Counter.builder(PREFIX + "failed.proposals")
          .description("Proposals that were refused, rejected, or have an unknown outcome")
          .tags(tags.and("reason", reason))
          .register(registry)
          .increment();
    }

    @Override
    public void onLeaderChange(long term, NodeId leader) {
      leaderChanges.increment();
    }

    @Override
    public void onFlush(long nanos) {
      flushes.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void onAppendSent(NodeId to, int entries) {
      sentEntries.increment(entries);
    }

    @Override
    public void onApplied(int entries, long nanos) {
      appliedEntries.increment(entries);
      applies.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void onSnapshotTaken(long nanos) {
      recordSnapshot("taken", nanos);
    }

    @Override
    public void onSnapshotSent(NodeId to, long nanos) {
      recordSnapshot("sent", nanos);
    }

    @Override
    public void onSnapshotRestored(long nanos) {
      recordSnapshot("restored", nanos);
    }

    private void recordSnapshot(String action, long nanos) {
      Timer.builder(PREFIX + "snapshots")
          .description("Time to take, send or restore a snapshot")
          .tags(tags.and("action", action))
          .register(registry)
          .record(nanos, TimeUnit.NANOSECONDS);
    }
  }
}
