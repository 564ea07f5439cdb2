package io.balsa.kv.watch;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.raft.model.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An in-memory history that tests can fill, compact and break. Thread-safe. */
final class FakeHistory implements EventSource {
  /** The size above which previous values are missing in the live feed. */
  static final int LARGE_BYTES = 256;

  private final List<RevisionEvents> revisions = new ArrayList<>();
  private final Map<String, KeyValue> latest = new TreeMap<>();
  private long compacted = -1;
  private int reads;
  private volatile AuthState auth = AuthState.INITIAL;
  private volatile Runnable beforeRead = () -> {};
  private final List<Long> keptRevisions = new ArrayList<>();
  private @Nullable RuntimeException readFailure;

  /** Writes one revision: a put for each value and a delete for each empty one. Deletes of missing keys have no effect. */
  synchronized RevisionEvents write(Map<String, Optional<String>> changes) {
    long revision = currentRevision() + 1;
    List<Event> events = new ArrayList<>();
    new LinkedHashMap<>(changes)
        .forEach((key, value) -> events.add(event(revision, key, value.orElse(null))));
    events.removeIf(Event.getDefaultInstance()::equals);
    if (events.isEmpty()) {
      events.add(event(revision, changes.keySet().iterator().next(), "instead"));
    }
    RevisionEvents written = new RevisionEvents(revision, events);
    revisions.add(written);
    return asReported(written);
  }

  /** The revision as the state machine reports it: without large previous values. */
  private RevisionEvents asReported(RevisionEvents revision) {
    List<Event> events =
        revision.events().stream()
            .map(event -> isLarge(event) ? event.toBuilder().clearPrevKv().build() : event)
            .toList();
    List<HistoryPosition> omitted =
        revision.events().stream()
            .map(event -> isLarge(event) ? positionOf(event.getPrevKv()) : HistoryPosition.NONE)
            .toList();
    return new RevisionEvents(revision.revision(), events, omitted);
  }

  private HistoryPosition positionOf(KeyValue kv) {
    List<Event> events = revisions.get((int) kv.getModRevision() - 2).events();
    return new HistoryPosition(
        kv.getModRevision(), events.stream().map(Event::getKv).toList().indexOf(kv));
  }

  private static boolean isLarge(Event event) {
    return event.getPrevKv().getValue().size() > LARGE_BYTES;
  }

  RevisionEvents put(String key, String value) {
    return write(Map.of(key, Optional.of(value)));
  }

  private Event event(long revision, String key, @Nullable String value) {
    KeyValue prev = latest.get(key);
    Event.Builder event = Event.newBuilder();
    if (prev != null) {
      event.setPrevKv(prev);
    }
    if (value == null) {
      if (latest.remove(key) == null) {
        return Event.getDefaultInstance();
      }
      event.setType(Event.EventType.DELETE);
      event.getKvBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(revision);
      return event.build();
    }
    KeyValue kv =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .setModRevision(revision)
            .setCreateRevision(prev == null ? revision : prev.getCreateRevision())
            .setVersion(prev == null ? 1 : prev.getVersion() + 1)
            .build();
    latest.put(key, kv);
    return event.setKv(kv).build();
  }

  synchronized void compact(long revision) {
    compacted = Math.max(compacted, revision);
  }

  /** Makes every following read fail. */
  synchronized void failReads(RuntimeException failure) {
    readFailure = failure;
  }

  /** The complete history, including compacted revisions. */
  synchronized List<RevisionEvents> all() {
    return List.copyOf(revisions);
  }

  void setAuth(AuthState next) {
    auth = next;
  }

  /** Runs an action at the start of each read of the history. */
  void beforeRead(Runnable action) {
    beforeRead = action;
  }

  @Override
  public AuthState auth() {
    return auth;
  }

  @Override
  public EventSource inMemory() {
    return this;
  }

  synchronized int reads() {
    return reads;
  }

  @Override
  public synchronized long currentRevision() {
    return revisions.size() + 1;
  }

  @Override
  public synchronized long compactedRevision() {
    return compacted;
  }

  @Override
  public synchronized HistoryBatch read(
      HistoryPosition from, long throughRevision, EventFilter filter, int rowsMax, long bytesMax) {
    reads++;
    beforeRead.run();
    if (readFailure != null) {
      throw readFailure;
    }
    if (from.revision() < compacted) {
      throw new HistoryCompactedException(from.revision(), compacted);
    }
    List<Event> read = new ArrayList<>();
    long bytes = 0;
    int rows = 0;
    long revision = Math.max(from.revision(), 2);
    for (; revision <= Math.min(throughRevision, currentRevision()); revision++) {
      List<Event> events = revisions.get((int) revision - 2).events();
      boolean isFirst = revision == from.revision();
      int complete = read.size();
      for (int sub = isFirst ? from.sub() : 0; sub < events.size(); sub++) {
        List<Event> selected = select(events.get(sub), filter);
        bytes += RevisionEvents.sizeOf(selected);
        if (++rows > rowsMax || (bytes > bytesMax && !read.isEmpty())) {
          return isFirst
              ? new HistoryBatch(read, new HistoryPosition(revision, sub))
              : new HistoryBatch(read.subList(0, complete), HistoryPosition.startOf(revision));
        }
        read.addAll(selected);
      }
    }
    return new HistoryBatch(read, HistoryPosition.startOf(revision));
  }

  private static List<Event> select(Event event, EventFilter filter) {
    return switch (filter.select(keyOf(event), event.getType())) {
      case NONE -> List.of();
      case EVENT -> List.of(event.toBuilder().clearPrevKv().build());
      case EVENT_WITH_PREV_KV -> List.of(event);
    };
  }

  synchronized List<Long> keptRevisions() {
    return List.copyOf(keptRevisions);
  }

  @Override
  public synchronized void keepValue(KeyValue written, int sub) {
    keptRevisions.add(written.getModRevision());
  }

  @Override
  public synchronized KeyValue readVersion(HistoryPosition position) {
    reads++;
    return revisions.get((int) position.revision() - 2).events().get(position.sub()).getKv();
  }

  static Bytes keyOf(Event event) {
    return Bytes.wrap(event.getKv().getKey().toByteArray());
  }
}
