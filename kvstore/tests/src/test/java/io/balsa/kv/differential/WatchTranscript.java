package io.balsa.kv.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The responses of a watch stream, grouped by watch id, with the events separated from their responses. Servers may distribute
 * events over responses differently, within the limits checked here. Thread-safe.
 */
final class WatchTranscript implements StreamObserver<WatchResponse> {
  /** The first id of probe watches, which show how far a stream has progressed. */
  static final long FIRST_PROBE = 1L << 40;

  private static final int LARGE_BYTES = 1000;

  private final UnaryOperator<Message> normalize;
  private final Object signal;
  private final TreeMap<Long, List<Message>> responses = new TreeMap<>();
  private final List<String> violations = new ArrayList<>();

  /** The last complete revision of each watch. */
  private final Map<Long, Long> completeRevisions = new TreeMap<>();

  private final List<Long> created = new ArrayList<>();
  private long newestProbe;

  /** Progress responses below this revision are ignored, because Balsa sends several for one request. */
  private long expectedProgress;

  /**
   * @param normalize replaces server-specific values
   * @param signal notified of every response
   */
  WatchTranscript(UnaryOperator<Message> normalize, Object signal) {
    this.normalize = normalize;
    this.signal = signal;
  }

  @Override
  public void onNext(WatchResponse response) {
    synchronized (signal) {
      if (response.getWatchId() >= FIRST_PROBE) {
        newestProbe = response.getEventsCount() > 0 ? response.getWatchId() : newestProbe;
      } else if (response.getWatchId() != -1 || response.getCreated() || response.getCanceled()) {
        record(response);
      } else if (response.getHeader().getRevision() >= expectedProgress) {
        expectedProgress = Long.MAX_VALUE;
        record(response);
      }
      signal.notifyAll();
    }
  }

  /** Records only the first progress response that reaches the revision. */
  void expectProgress(long revision) {
    synchronized (signal) {
      expectedProgress = revision;
    }
  }

  private void record(WatchResponse response) {
    List<Message> watchResponses =
        responses.computeIfAbsent(response.getWatchId(), id -> new ArrayList<>());
    if (response.getEventsCount() == 0 || response.getCreated() || response.getCanceled()) {
      WatchResponse withoutEvents = response.toBuilder().clearEvents().build();
      watchResponses.add(normalize.apply(CallResult.withoutIds(withoutEvents)));
    }
    if (response.getCreated()) {
      created.add(response.getWatchId());
      completeRevisions.remove(response.getWatchId());
    }
    if (response.getEventsCount() > 0) {
      checkLimits(response);
      response
          .getEventsList()
          .forEach(event -> watchResponses.add(normalize.apply(withHashedValues(event))));
    }
  }

  /** Checks that the header covers the events, and that a revision is only split into fragments. */
  private void checkLimits(WatchResponse response) {
    long newest = revision(response.getEvents(response.getEventsCount() - 1));
    if (response.getHeader().getRevision() < newest) {
      violations.add("header revision is older than the events: " + Operation.text(response));
    }
    long previous = completeRevisions.getOrDefault(response.getWatchId(), 0L);
    if (previous >= revision(response.getEvents(0))) {
      violations.add("revision " + previous + " was sent twice: " + Operation.text(response));
    }
    // A fragment may contain only a part of its last revision.
    completeRevisions.put(response.getWatchId(), response.getFragment() ? newest - 1 : newest);
  }

  /** Replaces large values with a hash to save memory. */
  private static Event withHashedValues(Event event) {
    if (event.getSerializedSize() < LARGE_BYTES) {
      return event;
    }
    Event.Builder copy = event.toBuilder();
    copy.getKvBuilder().setValue(withHashedValues(event.getKv().getValue()));
    if (event.hasPrevKv()) {
      copy.getPrevKvBuilder().setValue(withHashedValues(event.getPrevKv().getValue()));
    }
    return copy.build();
  }

  private static ByteString withHashedValues(ByteString value) {
    return value.size() < LARGE_BYTES
        ? value
        : ByteString.copyFromUtf8(value.size() + " bytes with hash " + value.hashCode());
  }

  private static long revision(Event event) {
    return event.getKv().getModRevision();
  }

  @Override
  public void onError(Throwable failure) {
    synchronized (signal) {
      Status status = Status.fromThrowable(failure);
      violations.add("stream failed with " + status.getCode() + " " + status.getDescription());
      signal.notifyAll();
    }
  }

  @Override
  public void onCompleted() {
    synchronized (signal) {
      violations.add("stream completed unexpectedly");
      signal.notifyAll();
    }
  }

  /** Returns the ids of created watches, in order; -1 for rejected ones. */
  List<Long> created() {
    synchronized (signal) {
      return List.copyOf(created);
    }
  }

  /** Returns whether the probe has received its event. All earlier events have then been received. */
  boolean hasReached(long probe) {
    synchronized (signal) {
      return newestProbe >= probe;
    }
  }

  /** Returns the responses since the last {@link #clear}. */
  Map<Long, List<Message>> responses() {
    synchronized (signal) {
      TreeMap<Long, List<Message>> copy = new TreeMap<>();
      responses.forEach((id, items) -> copy.put(id, List.copyOf(items)));
      return copy;
    }
  }

  /** Returns descriptions of the violated guarantees. */
  List<String> violations() {
    synchronized (signal) {
      return List.copyOf(violations);
    }
  }

  void clear() {
    synchronized (signal) {
      responses.clear();
    }
  }
}
