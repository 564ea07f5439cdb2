package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.Keys;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongFunction;

/**
 * The objects of one store, as its API servers know them. Created by the benchmark's main thread, then used only on the
 * connections' thread.
 */
final class SimulatedCluster {
  /** API servers attach many events to the same lease. */
  static final int EVENTS_PER_LEASE = 1_000;

  static final long EVENT_SECONDS = 3_600;

  private final ClusterSize size;
  private final Map<Resource, LongFunction<ByteString>> values = new EnumMap<>(Resource.class);
  private final Map<Resource, ObjectTable> tables = new EnumMap<>(Resource.class);

  /** The stage of each pod's life. */
  private final byte[] stages;

  private int events;
  private long eventLease;
  private int eventsOfLease = EVENTS_PER_LEASE;
  private long updates;
  private long revision;

  /** The writes in the life of a pod. */
  private enum Stage {
    ABSENT,
    CREATED,
    SCHEDULED,
    INITIALIZED,
    RUNNING,
    READY,
    TERMINATING
  }

  /** The number of writes in the life of a pod, including its deletion. */
  static final int WRITES_PER_POD = Stage.values().length;

  SimulatedCluster(ClusterSize size) {
    this.size = size;
    for (Resource resource : Resource.values()) {
      tables.put(resource, new ObjectTable(size.count(resource)));
    }
    this.stages = new byte[size.pods()];
    for (int pod = 0; pod < stages.length; pod++) {
      stages[pod] = (byte) (1 + pod % (WRITES_PER_POD - 1));
    }
    this.events = size.count(Resource.EVENT);
  }

  ClusterSize size() {
    return size;
  }

  /** Returns the highest revision that a write has returned. */
  long revision() {
    return revision;
  }

  ObjectTable table(Resource resource) {
    ObjectTable table = tables.get(resource);
    if (table == null) {
      throw new IllegalStateException("no table for " + resource);
    }
    return table;
  }

  /** Returns a value that can't be compressed, like an encrypted object. */
  ByteString value(Resource resource) {
    return values
        .computeIfAbsent(resource, each -> Keys.differentValues(each.bytes))
        .apply(updates++);
  }

  /** Updates the object that was written least recently. */
  void update(Resource resource, StoreCalls calls, StoreCalls.Reply reply) {
    put(resource, value(resource), 0, calls, reply);
  }

  /** Like {@link #update}, with a given value and lease. Creates the object if it doesn't exist. */
  void put(
      Resource resource, ByteString value, long lease, StoreCalls calls, StoreCalls.Reply reply) {
    ObjectTable table = table(resource);
    int index = table.take();
    calls.put(
        resource.key(index),
        value,
        table.revision(index),
        lease,
        (error, written) -> {
          table.release(index, written);
          ended(error, written, reply);
        });
  }

  /** Makes the next write in the life of a pod: its creation, an update, or its deletion. */
  void advancePod(StoreCalls calls, StoreCalls.Reply reply) {
    ObjectTable pods = table(Resource.POD);
    int pod = pods.take();
    if (stages[pod] == Stage.TERMINATING.ordinal()) {
      calls.delete(
          Resource.POD.key(pod),
          pods.revision(pod),
          (error, written) -> {
            if (error.isEmpty()) {
              stages[pod] = 0;
            }
            pods.release(pod, error.isEmpty() ? 0 : written);
            ended(error, written, reply);
          });
      return;
    }
    calls.put(
        Resource.POD.key(pod),
        value(Resource.POD),
        pods.revision(pod),
        0,
        (error, written) -> {
          if (error.isEmpty()) {
            stages[pod]++;
          }
          pods.release(pod, written);
          ended(error, written, reply);
        });
  }

  /** Creates an event, or the lease for the next events. */
  void createEvent(StoreCalls calls, StoreCalls.Reply reply) {
    if (eventsOfLease >= EVENTS_PER_LEASE) {
      eventsOfLease = 0;
      calls.grant(
          EVENT_SECONDS,
          (error, lease) -> {
            eventLease = lease;
            reply.ended(error, 0);
          });
      return;
    }
    eventsOfLease++;
    int event = events++;
    calls.put(
        Resource.EVENT.key(event),
        value(Resource.EVENT),
        0,
        eventLease,
        (error, written) -> ended(error, 0, reply));
  }

  private void ended(String error, long written, StoreCalls.Reply reply) {
    revision = Math.max(revision, written);
    reply.ended(error, written);
  }
}
