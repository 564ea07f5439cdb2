package io.balsa.kv.load;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.PrefixUsage;
import io.balsa.kv.proto.admin.RecentRejections;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryPool;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Measures the load of the last ten seconds. The total is exact; its clients and prefixes are estimated from samples. Thread-safe. */
public final class LoadMeter {
  /** The time between two calls of {@link #nextInterval}. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final int INTERVALS = 5;

  private final LongSupplier nanoClock;
  private final ClientMemory memory;
  private final FolderCounters folders;
  private final Supplier<List<PrefixUsage>> quotas;

  // Guarded by this. The seed is fixed, so that simulations are repeatable.
  private final Deque<Interval> intervals = new ArrayDeque<>();
  private final SplittableRandom random = new SplittableRandom(1);

  private volatile int portConnectionsMax = Integer.MAX_VALUE;

  private record Interval(
      long startNanos, Map<Reason, Long> earlierRejections, UsageSample sample) {}

  public LoadMeter(
      LongSupplier nanoClock,
      ClientMemory memory,
      FolderCounters folders,
      Supplier<List<PrefixUsage>> quotas) {
    this.nanoClock = nanoClock;
    this.memory = memory;
    this.folders = folders;
    this.quotas = quotas;
    nextInterval();
  }

  /** Creates a meter that reports no quotas and has no metrics. */
  public LoadMeter(LongSupplier nanoClock, ClientMemory memory) {
    this(nanoClock, memory, new FolderCounters(List.of()), List::of);
  }

  /** @param key empty if the call has none */
  public void add(ClientId client, ByteString key, Usage usage) {
    folders.add(key, usage);
    synchronized (this) {
      intervals.getLast().sample.add(client.account(), key, usage, 1 - random.nextDouble());
    }
  }

  /** Begins an interval, and forgets the oldest one. */
  public synchronized void nextInterval() {
    if (intervals.size() == INTERVALS) {
      intervals.removeFirst();
    }
    intervals.add(
        new Interval(nanoClock.getAsLong(), memory.rejections().counts(), new UsageSample()));
  }

  /** Sets the connection limit of the client ports, which the file descriptors may bound more tightly than the memory. */
  public void setConnectionsMax(int connections) {
    portConnectionsMax = connections;
  }

  public FolderCounters folders() {
    return folders;
  }

  public LoadReport report() {
    List<UsageSample.Item> estimates = new ArrayList<>();
    Usage total = Usage.NONE;
    Interval oldest;
    synchronized (this) {
      oldest = intervals.getFirst();
      for (Interval interval : intervals) {
        interval.sample.addEstimatesTo(estimates);
        total = total.plus(interval.sample.total());
      }
    }
    // Divide by a minimum duration, so that the first calls after a start don't look like a flood.
    long nanosMin = INTERVAL.toNanos() * (INTERVALS - 1);
    double seconds = Math.max(nanosMin, nanoClock.getAsLong() - oldest.startNanos) / 1e9;
    MemoryPool.Account connections = memory.pool().connections();
    return attribute(total.times(1 / seconds), estimates)
        .addAllRejections(rejectionsSince(oldest, seconds))
        .addAllQuotas(quotas.get())
        .setConnections(connections.used() / MemoryPlan.CONNECTION_BYTES)
        .setConnectionsMax(
            Math.min(
                portConnectionsMax, connections.currentBytesMax() / MemoryPlan.CONNECTION_BYTES))
        .build();
  }

  private static LoadReport.Builder attribute(Usage perSecond, List<UsageSample.Item> estimates) {
    Usage estimated =
        estimates.stream().map(UsageSample.Item::usage).reduce(Usage.NONE, Usage::plus);
    Map<String, Usage> clients = new LinkedHashMap<>();
    Map<ByteString, Usage> prefixes = new LinkedHashMap<>();
    for (UsageSample.Item item : estimates) {
      Usage usage = item.usage().calibrated(estimated, perSecond);
      clients.merge(item.client(), usage, Usage::plus);
      if (item.prefix() != null) {
        prefixes.merge(item.prefix(), usage, Usage::plus);
      }
    }
    return LoadReport.newBuilder()
        .setTotal(perSecond.toSource(""))
        .addAllClients(LoadReports.heaviest(clients))
        .addAllPrefixes(LoadReports.heaviest(KeyPrefixes.rollUp(prefixes)));
  }

  private List<RecentRejections> rejectionsSince(Interval oldest, double seconds) {
    List<RecentRejections> recent = new ArrayList<>();
    for (var limit : memory.rejections().counts().entrySet()) {
      Reason reason = limit.getKey();
      long count = limit.getValue() - oldest.earlierRejections.getOrDefault(reason, 0L);
      if (count > 0) {
        recent.add(
            RecentRejections.newBuilder()
                .setReason(reason.label())
                .setPerSecond((float) (count / seconds))
                .setClient(memory.rejections().lastClient(reason))
                .setRemedy(reason.advice())
                .build());
      }
    }
    return recent;
  }
}
