package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Meter;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Tally;
import io.balsa.examples.bench.kv.WatchStream;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

/**
 * The life of a Kubernetes cluster in an empty store, one phase after the other. The calls are those of versions before
 * 1.38: events have previous values, and a GET reads the object. The phases run on the connections' thread.
 */
public final class Lifecycle {
  /** The number of calls in flight, and therefore the minimum number of Kubernetes nodes. */
  public static final int CLIENTS = 32;

  private static final int PODS_PER_NODE = 10;
  private static final int RENEWALS_PER_NODE = 10;
  private static final int EVENTS_PER_LEASE = 1_000;
  private static final long EVENT_SECONDS = 3_600;
  private static final int PAGE_SIZE = 500;
  private static final int LISTS = 12;
  private static final int LIST_CLIENTS = 4;
  private static final Duration START_MAX = Duration.ofSeconds(3);
  private static final ByteString TEXT = text();

  private final Subject subject;
  private final Connections connections;
  private final StoreCalls calls;
  private final int nodes;
  private final Map<Resource, ObjectTable> tables = new EnumMap<>(Resource.class);
  private final SplittableRandom random = new SplittableRandom(5);
  private final List<Row> rows = new ArrayList<>();
  private final AtomicLong missingEvents = new AtomicLong();
  private volatile String watchFailure = "";

  private Lifecycle(Subject subject, Connections connections, int nodes) {
    this.subject = subject;
    this.connections = connections;
    this.calls = new StoreCalls(connections.roundRobin(), true);
    this.nodes = nodes;
  }

  /** Returns a row for each phase. Fails if a call fails or an event is missing. */
  public static List<Row> run(Subject subject, int nodes) {
    try (Connections connections = subject.connect(subject.size())) {
      Lifecycle life = new Lifecycle(subject, connections, nodes);
      life.watch();
      var _ = Usage.whenIdle(subject::usage, START_MAX);
      life.runPhases(PODS_PER_NODE * nodes);
      life.awaitEvents();
      return life.rows;
    }
  }

  private void runPhases(int pods) {
    phase("create nodes", nodes, CLIENTS, (reply, i) -> put(Resource.NODE, 0, reply));
    phase("create node leases", nodes, CLIENTS, (reply, i) -> put(Resource.LEASE, 0, reply));
    for (String name : List.of("create pods", "bind pods", "status of pods")) {
      phase(name, pods, CLIENTS, (reply, i) -> put(Resource.POD, 0, reply));
    }
    long[] leases = new long[pods / EVENTS_PER_LEASE + 1];
    repeat(
        leases.length,
        1,
        (reply, i) ->
            calls.grant(
                EVENT_SECONDS,
                (error, lease) -> {
                  leases[i] = lease;
                  reply.ended(error, lease);
                }));
    phase(
        "create events",
        pods,
        CLIENTS,
        (reply, i) -> put(Resource.EVENT, leases[i / EVENTS_PER_LEASE], reply));
    phase(
        "renew node leases",
        RENEWALS_PER_NODE * nodes,
        CLIENTS,
        (reply, i) -> put(Resource.LEASE, 0, reply));
    phase("get pods", pods, CLIENTS, this::getPod);
    listPods("list pods in pages", PAGE_SIZE);
    listPods("list pods as a stream", ObjectList.STREAM);
    repeat(1, 1, (reply, i) -> calls.compact(table(Resource.LEASE).revision(0), reply));
    phase("delete pods", pods, CLIENTS, this::deletePod);
  }

  private void watch() {
    for (Resource resource : Resource.values()) {
      var request = KeySpan.ofPrefix(resource.prefix()).watch().setStartRevision(1);
      new WatchStream(
              connections.of(resource.ordinal()),
              events -> missingEvents.addAndGet(-events),
              failure -> watchFailure = failure)
          .create(request.setPrevKv(true).setProgressNotify(true));
    }
  }

  private void awaitEvents() {
    if (!Await.holds(Duration.ofMinutes(1), () -> missingEvents.get() == 0)) {
      throw new HarnessException(
          subject.name() + ": " + missingEvents + " events are missing; " + watchFailure);
    }
  }

  private void put(Resource resource, long lease, StoreCalls.Reply reply) {
    int from = random.nextInt(TEXT.size() - resource.bytes);
    ObjectTable table = table(resource);
    int index = table.take();
    missingEvents.incrementAndGet();
    calls.put(
        resource.key(index),
        TEXT.substring(from, from + resource.bytes),
        table.revision(index),
        lease,
        (error, written) -> {
          table.release(index, written);
          reply.ended(error, written);
        });
  }

  private ObjectTable table(Resource resource) {
    boolean isPerNode = resource == Resource.NODE || resource == Resource.LEASE;
    return tables.computeIfAbsent(
        resource, key -> new ObjectTable(isPerNode ? nodes : PODS_PER_NODE * nodes));
  }

  private void getPod(StoreCalls.Reply reply, int pod) {
    long written = table(Resource.POD).revision(pod);
    calls.get(
        Resource.POD.key(pod),
        (error, read) -> reply.ended(read == written ? "" : "can't read a pod: " + error, read));
  }

  private void deletePod(StoreCalls.Reply reply, int pod) {
    missingEvents.incrementAndGet();
    calls.delete(Resource.POD.key(pod), table(Resource.POD).revision(pod), reply);
  }

  private void listPods(String name, int pageSize) {
    var channels = connections.roundRobin();
    phase(
        name,
        LISTS,
        LIST_CLIENTS,
        (reply, i) -> ObjectList.all(channels, Resource.POD.prefix(), pageSize, reply));
  }

  private void phase(
      String name, int count, int clients, ObjIntConsumer<StoreCalls.Reply> operation) {
    Row row = Meter.during(subject::usage, () -> repeat(count, clients, operation));
    rows.add(row.with("case", name).with("nodes", nodes));
  }

  private Tally repeat(int count, int clients, ObjIntConsumer<StoreCalls.Reply> operation) {
    Tally tally = new Tally(clients);
    tally.measure();
    PrimitiveIterator.OfInt numbers = IntStream.range(0, count).iterator();
    for (int client = 0; client < clients; client++) {
      connections.thread().execute(() -> next(numbers, operation, tally));
    }
    tally.awaitIdle(Subject.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    if (tally.errors() > 0) {
      throw new HarnessException(subject.name() + ": " + tally.firstError());
    }
    return tally;
  }

  /** Starts a client's next operation, and the following one when that has ended. */
  private static void next(
      PrimitiveIterator.OfInt numbers, ObjIntConsumer<StoreCalls.Reply> operation, Tally tally) {
    if (tally.isOver() || !numbers.hasNext()) {
      tally.clientEnded();
      return;
    }
    long start = System.nanoTime();
    operation.accept(
        (error, value) -> {
          tally.ended(error, start);
          next(numbers, operation, tally);
        },
        numbers.nextInt());
  }

  /** Returns text that compresses like unencrypted objects: field names repeat, IDs don't. */
  private static ByteString text() {
    SplittableRandom ids = new SplittableRandom(11);
    StringBuilder text = new StringBuilder();
    while (text.length() < 4 << 20) {
      text.append("f:status conditions lastTransitionTime ");
      text.append(Long.toHexString(ids.nextLong())).append(Long.toHexString(ids.nextLong()));
    }
    return ByteString.copyFromUtf8(text.toString());
  }
}
