package io.balsa.kv.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseLeasesResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Sends the same operations to both servers and compares the responses. Watch responses are asynchronous, so operations that
 * depend on them first wait until both servers have sent all events. Not thread-safe.
 */
final class ServerPair implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

  private static final int STEPS_BETWEEN_COMPARISONS = 100;
  private static final int STEPS_PER_STREAM = 300;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final ByteString PROBE_KEY = ByteString.copyFromUtf8("probe");

  private final Object signal = new Object();
  private final Client etcd;
  private final Client balsa;
  private final Map<KnownDifference, Integer> knownDifferences =
      new EnumMap<>(KnownDifference.class);
  private final List<Map<Long, Long>> activeWatches =
      Stream.generate(HashMap<Long, Long>::new)
          .limit(Client.STREAMS)
          .map(m -> (Map<Long, Long>) m)
          .toList();
  private final Map<String, Integer> coverage = new TreeMap<>();
  private final LeaseDeadlines deadlines = new LeaseDeadlines();
  private long newest = 1;
  private long compacted = -1;
  private long probes = WatchTranscript.FIRST_PROBE;
  private boolean hasPendingEvents;

  /** Whether etcd still reserves ids of cancelled watches. New streams make both servers generate the same ids again. */
  private boolean hasReservedIds;

  private Duration timeout = TIMEOUT;

  ServerPair(Cluster etcd, Cluster balsa, IntFunction<Transport> transport) {
    this.etcd = new Client(transport.apply(etcd.member(0).clientPort()), signal);
    this.balsa = new Client(transport.apply(balsa.member(0).clientPort()), signal);
  }

  /** The number of equal responses by kind, as a measure of coverage. */
  Map<String, Integer> coverage() {
    return coverage;
  }

  /** The number of occurrences of each known difference. */
  Map<KnownDifference, Integer> knownDifferences() {
    return knownDifferences;
  }

  /** Sets whether to wait long or briefly for missing responses. */
  void useLongTimeout(boolean isLong) {
    timeout = isLong ? TIMEOUT : SHORT_TIMEOUT;
  }

  /** Runs operations until the first unknown difference. */
  Optional<Difference> run(List<Operation> operations) {
    for (int step = 0; step < operations.size(); step++) {
      Optional<Difference> difference = step(step, operations.get(step));
      if (difference.isEmpty()
          && step % STEPS_BETWEEN_COMPARISONS == STEPS_BETWEEN_COMPARISONS - 1) {
        difference = compareStreams(step);
      }
      boolean needsNewStreams = hasReservedIds || step % STEPS_PER_STREAM == STEPS_PER_STREAM - 1;
      if (difference.isEmpty() && needsNewStreams) {
        difference = compareStreams(step);
        openStreams();
      }
      if (difference.isPresent()) {
        return difference;
      }
    }
    return compareStreams(operations.size());
  }

  private Optional<Difference> step(int step, Operation operation) {
    if (operation.call() == Rpc.WATCH) {
      return watch(step, operation);
    }
    if (operation.call() == Rpc.COMPACT
        && (hasPendingEvents || activeWatches.stream().anyMatch(watches -> !watches.isEmpty()))) {
      hasPendingEvents = true; // Watches must receive pending events before they are compacted.
      Optional<Difference> difference = compareStreams(step);
      if (difference.isPresent()) {
        return difference;
      }
    }
    return execute(step, operation);
  }

  private Optional<Difference> execute(int step, Operation operation) {
    Operation sent =
        operation.withRequest(Symbols.resolve(operation.request(), newest, compacted, Map.of()));
    long sentNanos = System.nanoTime();
    CallResult etcdResponse = etcd.execute(operation, newest, compacted);
    deadlines.record(operation.request(), etcdResponse, sentNanos);

    CallResult balsaResponse = balsa.execute(operation, newest, compacted);
    if (operation.call() == Rpc.COMPACT && etcdResponse.isOk()) {
      compacted = ((CompactionRequest) sent.request()).getRevision();
    }
    newest = Math.max(newest, revision(etcdResponse.body()));
    CallResult etcds = ResultNormalizer.normalize(etcdResponse, balsaResponse);
    CallResult balsas = ResultNormalizer.normalize(balsaResponse, balsaResponse);
    if (etcds.equals(balsas)) {
      coverage.merge(
          operation.call() + (etcds.isOk() ? " succeeded" : " failed: " + etcds.text()),
          1,
          Integer::sum);
      return Optional.empty();
    }
    if (deadlines.isExpiry(operation.request(), etcds)
        || deadlines.isExpiry(operation.request(), balsas)) {
      coverage.merge(operation.call() + " met the lease's expiry", 1, Integer::sum);
      return Optional.empty();
    }
    return acceptKnown(
        KnownDifference.find(sent, etcds, balsas),
        new Difference(step, sent.toString(), etcds.toString(), balsas.toString()));
  }

  private Optional<Difference> acceptKnown(Optional<KnownDifference> known, Difference difference) {
    known.ifPresent(reason -> knownDifferences.merge(reason, 1, Integer::sum));
    return known.isPresent() ? Optional.empty() : Optional.of(difference);
  }

  private static long revision(Message response) {
    FieldDescriptor header = response.getDescriptorForType().findFieldByName("header");
    return header == null ? 0 : ((ResponseHeader) response.getField(header)).getRevision();
  }

  // ---- watches ----

  private Optional<Difference> watch(int step, Operation operation) {
    WatchRequest request = (WatchRequest) operation.request();
    return switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(step, operation);
      case CANCEL_REQUEST -> cancel(step, operation);
      case PROGRESS_REQUEST -> {
        Optional<Difference> difference = compareStreams(step);
        if (difference.isEmpty()) {
          difference = progress(step, operation);
        }
        yield difference;
      }
      case REQUESTUNION_NOT_SET -> {
        send(operation);
        yield Optional.empty();
      }
    };
  }

  private Optional<Difference> cancel(int step, Operation operation) {
    Optional<Difference> difference = compareStreams(step);
    if (difference.isPresent()) {
      return difference;
    }
    long id = ((WatchRequest) operation.request()).getCancelRequest().getWatchId();
    boolean known = activeWatches.get(operation.stream()).containsKey(id);
    send(operation);
    hasPendingEvents = true;
    if (known) {
      // Wait for the cancellation before the next put, because its response contains the current
      // revision.
      difference =
          await(
              step,
              operation.toString(),
              () ->
                  etcd.transcript(operation.stream()).responses().containsKey(id)
                      && balsa.transcript(operation.stream()).responses().containsKey(id));
    }
    return difference.isPresent() ? difference : compareStreams(step);
  }

  private Optional<Difference> create(int step, Operation operation) {
    WatchRequest resolved =
        (WatchRequest) Symbols.resolve(operation.request(), newest, compacted, Map.of());
    long start = resolved.getCreateRequest().getStartRevision();
    WatchTranscript etcds = etcd.transcript(operation.stream());
    WatchTranscript balsas = balsa.transcript(operation.stream());
    int before = etcds.created().size();
    send(operation);
    hasPendingEvents = true;
    Optional<Difference> difference =
        await(
            step,
            operation.toString(),
            () -> etcds.created().size() > before && balsas.created().size() > before);
    if (difference.isPresent()) {
      return difference;
    }
    activeWatches.get(operation.stream()).put(etcds.created().get(before), start);
    // If the start revision is compacted, wait for the cancellation. etcd detects that late, and
    // keeps the watch id in use until then.
    return start > 0 && start < compacted ? compareStreams(step) : Optional.empty();
  }

  private void send(Operation operation) {
    etcd.watch(operation, newest, compacted);
    balsa.watch(operation, newest, compacted);
  }

  /**
   * Requests progress from both servers, and waits for the responses. Expects none if the stream has no watch, or one with a
   * future start revision, because etcd then ignores the request.
   */
  private Optional<Difference> progress(int step, Operation operation) {
    Map<Long, Long> active = activeWatches.get(operation.stream());
    boolean isIgnored =
        active.isEmpty() || active.values().stream().anyMatch(start -> start > newest);
    for (Client client : List.of(etcd, balsa)) {
      client.transcript(operation.stream()).expectProgress(isIgnored ? Long.MAX_VALUE : newest);
    }
    send(operation);
    if (isIgnored) {
      return Optional.empty();
    }
    return await(
        step,
        operation.toString(),
        () ->
            etcd.transcript(operation.stream()).responses().containsKey(-1L)
                && balsa.transcript(operation.stream()).responses().containsKey(-1L));
  }

  /** Waits until both servers have sent all watch responses, then compares them. */
  private Optional<Difference> compareStreams(int step) {
    if (hasPendingEvents) {
      Optional<Difference> difference = probe(step);
      if (difference.isPresent()) {
        return difference;
      }
    }
    for (int stream = 0; stream < Client.STREAMS; stream++) {
      Optional<Difference> difference = compare(step, stream);
      if (difference.isPresent()) {
        return difference;
      }
    }
    hasPendingEvents = false;
    return Optional.empty();
  }

  /**
   * Puts a key and creates a watch of this put on each stream. Once such a watch has received its event, all earlier watches of
   * its stream have received theirs. All streams are probed together, because etcd sends past events only every 100 ms.
   */
  private Optional<Difference> probe(int step) {
    execute(step, new Operation(Rpc.PUT, PutRequest.newBuilder().setKey(PROBE_KEY).build()))
        .ifPresent(difference -> {
          throw new AssertionError("different responses to a simple put: " + difference);
        });
    long id = ++probes;
    WatchRequest probe =
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(PROBE_KEY)
                    .setStartRevision(newest)
                    .setWatchId(id))
            .build();
    forEachStream((client, stream) ->
        client.watch(new Operation(Rpc.WATCH, probe, stream), newest, compacted));
    Optional<Difference> difference =
        await(
            step,
            "watch of the newest revision",
            () ->
                IntStream.range(0, Client.STREAMS)
                    .allMatch(stream ->
                        etcd.transcript(stream).hasReached(id)
                            && balsa.transcript(stream).hasReached(id)));
    forEachStream((client, stream) -> client.cancelWatch(stream, id));
    return difference;
  }

  private void forEachStream(ObjIntConsumer<Client> action) {
    for (int stream = 0; stream < Client.STREAMS; stream++) {
      action.accept(etcd, stream);
      action.accept(balsa, stream);
    }
  }

  private Optional<Difference> compare(int step, int stream) {
    WatchTranscript etcds = etcd.transcript(stream);
    WatchTranscript balsas = balsa.transcript(stream);
    Optional<Difference> difference =
        await(step, "stream " + stream, () -> etcds.responses().equals(balsas.responses()));
    if (difference.isPresent()) {
      return difference;
    }
    if (!balsas.violations().isEmpty() || !etcds.violations().isEmpty()) {
      return Optional.of(
          new Difference(
              step,
              "stream " + stream,
              etcds.violations().toString(),
              balsas.violations().toString()));
    }
    etcds.responses().forEach((id, items) -> items.forEach(item -> track(stream, id, item)));
    etcds.clear();
    balsas.clear();
    return Optional.empty();
  }

  private static String kindOf(Message item) {
    if (item instanceof Event event) {
      return (event.hasPrevKv() ? "event with previous value: " : "event: ") + event.getType();
    }
    WatchResponse response = (WatchResponse) item;
    if (response.getCanceled()) {
      return response.getCreated()
          ? "rejected: " + response.getCancelReason()
          : response.getCompactRevision() > 0 ? "cancelled by compaction" : "canceled";
    }
    return response.getCreated() ? "created" : "progress";
  }

  private void track(int stream, long id, Message item) {
    coverage.merge("WATCH " + kindOf(item), 1, Integer::sum);
    if (item instanceof WatchResponse response && response.getCanceled()) {
      activeWatches.get(stream).remove(id);
      if (response.getCompactRevision() > 0) {
        knownDifferences.merge(KnownDifference.WATCH_ID_AFTER_COMPACTION, 1, Integer::sum);
        hasReservedIds = true;
      }
    }
  }

  private Optional<Difference> await(int step, String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + timeout.toNanos();
    synchronized (signal) {
      while (!condition.getAsBoolean()) {
        if (System.nanoTime() > deadline) {
          return Optional.of(new Difference(step, what, responses(etcd), responses(balsa)));
        }
        try {
          signal.wait(100);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new AssertionError("interrupted", e);
        }
      }
    }
    return Optional.empty();
  }

  private static String responses(Client client) {
    StringBuilder text = new StringBuilder();
    for (int stream = 0; stream < Client.STREAMS; stream++) {
      int of = stream;
      client
          .transcript(stream)
          .responses()
          .forEach((id, items) ->
              items.forEach(item ->
                  text.append("\n    stream %d, watch %d: ".formatted(of, id))
                      .append(Operation.text(item))));
      client
          .transcript(stream)
          .violations()
          .forEach(difference -> text.append("\n    ").append(difference));
    }
    return text.toString();
  }

  private void openStreams() {
    etcd.openStreams();
    balsa.openStreams();
    activeWatches.forEach(Map::clear);
    hasPendingEvents = false;
    hasReservedIds = false;
  }

  /** Empties both stores and levels their revisions, so that earlier differences have no effect. */
  void reset() {
    openStreams();
    Operation list = new Operation(Rpc.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance());
    for (Client client : List.of(etcd, balsa)) {
      LeaseLeasesResponse leases =
          (LeaseLeasesResponse) client.execute(list, newest, compacted).body();
      for (LeaseStatus lease : leases.getLeasesList()) {
        client.execute(
            new Operation(
                Rpc.LEASE_REVOKE, LeaseRevokeRequest.newBuilder().setID(lease.getID()).build()),
            newest,
            compacted);
      }
    }
    Operation delete =
        new Operation(
            Rpc.DELETE_RANGE,
            DeleteRangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build());
    for (Client client : List.of(etcd, balsa)) {
      newest = Math.max(newest, revision(client.execute(delete, newest, compacted).body()));
    }
    // The revisions may differ: put until both are equal.
    levelRevisions();
    execute(
        0, new Operation(Rpc.COMPACT, CompactionRequest.newBuilder().setRevision(newest).build()));
  }

  private void levelRevisions() {
    Operation put = new Operation(Rpc.PUT, PutRequest.newBuilder().setKey(PROBE_KEY).build());
    newest++;
    for (Client client : List.of(etcd, balsa)) {
      while (revision(client.execute(put, newest, compacted).body()) < newest) {}
    }
  }

  @Override
  public void close() {
    etcd.close();
    balsa.close();
  }
}
