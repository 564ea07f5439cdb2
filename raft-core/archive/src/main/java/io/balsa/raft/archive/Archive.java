package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/** The snapshots and log entries of one group in an object store. Thread-safe. Methods block while they read. */
public final class Archive {
  final ObjectStore store;
  final Optional<Executor> readAhead;
  private final Envelope envelope;

  /** @param key 32 random bytes that encrypt and authenticate all objects, but not their names; empty for none */
  public Archive(ObjectStore store, Optional<Bytes> key) {
    this(store, new Envelope(key), Optional.empty());
  }

  private Archive(ObjectStore store, Envelope envelope, Optional<Executor> readAhead) {
    this.store = store;
    this.envelope = envelope;
    this.readAhead = readAhead;
  }

  /** Returns a view whose cursors fetch up to eight segments at the same time, to hide the latency of a remote store. */
  public Archive withReadAhead(Executor executor) {
    return new Archive(store, envelope, Optional.of(executor));
  }

  /** Returns a view that uses the store through a decorator, for example to limit the duration of calls. */
  public Archive through(UnaryOperator<ObjectStore> decorator) {
    return new Archive(decorator.apply(store), envelope, readAhead);
  }

  /** Returns all timelines in the order of their start. A parent precedes its children even if its clock was ahead. */
  public List<TimelineHead> timelines() throws IOException {
    List<TimelineHead> heads = new ArrayList<>();
    for (String id : timelineIds()) {
      heads.add(read(id).head());
    }
    heads.sort(Comparator.comparingLong(TimelineHead::startMillis));
    List<TimelineHead> ordered = new ArrayList<>();
    while (!heads.isEmpty()) {
      List<String> waiting = heads.stream().map(head -> head.timeline().id()).toList();
      TimelineHead next =
          heads.stream()
              .filter(head -> head.timeline().parent().filter(waiting::contains).isEmpty())
              .findFirst()
              .orElse(heads.get(0));
      heads.remove(next);
      ordered.add(next);
    }
    return ordered;
  }

  /** Returns the ids of all timelines, also of those whose head is damaged or missing. */
  public SortedSet<String> timelineIds() throws IOException {
    SortedSet<String> ids = new TreeSet<>();
    for (String kind : List.of(ObjectNames.HEADS, ObjectNames.SNAPSHOTS)) {
      listAll(kind).forEach(name -> ids.add(name.split("/", -1)[1]));
    }
    ids.removeIf(id -> !ObjectNames.ID.matcher(id).matches());
    return ids;
  }

  /** Returns a reader for a timeline, without accessing the store. */
  public TimelineReader read(String timelineId) {
    return new TimelineReader(this, new ObjectNames(timelineId));
  }

  /** Like {@link #readAt}, for the newest timeline. */
  public TimelineReader readLatest() throws IOException {
    return readAt(Long.MAX_VALUE);
  }

  /**
   * Returns a reader for the newest timeline that had started at this time, or else for the first.
   *
   * @throws IOException if the archive is empty, or if the choice is ambiguous because another timeline has continued
   */
  public TimelineReader readAt(long timeMillis) throws IOException {
    SortedSet<String> ids = timelineIds();
    if (ids.isEmpty()) {
      throw new IOException("the archive is empty: check its location");
    } else if (ids.size() == 1) {
      return read(ids.first());
    }
    List<TimelineHead> heads;
    try {
      heads = timelines();
    } catch (ArchiveException e) {
      throw e.withAdvice("; can't choose among the timelines " + ids + ": specify one");
    }
    List<TimelineHead> started =
        heads.stream().filter(head -> head.startMillis() <= timeMillis).toList();
    TimelineHead chosen = started.isEmpty() ? heads.get(0) : started.get(started.size() - 1);
    for (TimelineHead other : started) {
      if (!other.timeline().history().equals(chosen.timeline().history())
          || (!other.equals(chosen) && other.end().timeMillis() > chosen.startMillis())) {
        throw new IOException(
            "the timelines %s and %s are unrelated or were written at the same time (%s, and %s): specify one"
                .formatted(
                    other.timeline().id(), chosen.timeline().id(), period(other), period(chosen)));
      }
    }
    return read(chosen.timeline().id());
  }

  private static String period(TimelineHead head) {
    return Instant.ofEpochMilli(head.startMillis())
        + " to "
        + Instant.ofEpochMilli(head.end().timeMillis());
  }

  /**
   * Returns the latest epoch of all timelines. Refuses a new timeline that exists, because its own epoch would count, and the
   * node would depose the members that were restored earlier.
   */
  long latestEpochBefore(String newTimeline) throws IOException {
    ObjectNames.checkId(newTimeline);
    SortedSet<String> ids = timelineIds();
    if (ids.contains(newTimeline)) {
      throw new IOException(
          "the timeline %s already exists. Add an empty node to its group, or restore all members with a new id"
              .formatted(newTimeline));
    }
    long latest = 0;
    int damaged = 0;
    for (String id : ids) {
      try {
        TimelineHead head = read(id).head();
        latest = Math.max(latest, new EntryId(head.endTerm(), head.end().index()).epoch());
      } catch (ArchiveException e) {
        damaged++; // This timeline may have started another epoch.
      }
    }
    return latest + damaged;
  }

  /** Checks that a timeline may be written here, with this key. Returns its head, unless that is missing or damaged. */
  Optional<TimelineHead> admit(Timeline timeline) throws IOException {
    boolean exists = hasIntactHead(timeline.id());
    Optional<TimelineHead> own =
        exists ? Optional.of(read(timeline.id()).head()) : Optional.empty();
    for (String id : exists ? List.of(timeline.id()) : timelineIds()) {
      boolean isRelated = id.equals(timeline.id()) || id.equals(timeline.parent().orElse(""));
      if (exists || !isRelated || hasIntactHead(id)) {
        TimelineHead head = exists ? own.orElseThrow() : read(id).head();
        if (!head.timeline().history().equals(timeline.history())) {
          throw new ArchiveException(
              ObjectNames.HEADS + id,
              "belongs to another cluster's history: restore from this archive, or use an empty location");
        }
      }
    }
    return own;
  }

  private boolean hasIntactHead(String id) throws IOException {
    String name = new ObjectNames(id).head();
    return store.get(name).filter(object -> Envelope.isIntact(name, object)).isPresent();
  }

  <T> T get(String name, Function<ByteBuffer, T> decoder) throws IOException {
    Bytes object = store.get(name).orElseThrow(() -> new ArchiveException(name, "is missing"));
    try {
      return decoder.apply(envelope.open(name, object).asByteBuffer());
    } catch (RuntimeException e) {
      throw new ArchiveException(name, "is malformed: " + e);
    }
  }

  void put(String name, Bytes body, RandomGenerator secureRandom) throws IOException {
    store.put(name, envelope.seal(name, body, secureRandom));
  }

  List<String> listAll(String prefix) throws IOException {
    List<String> names = new ArrayList<>();
    String after = "";
    while (names.addAll(store.list(prefix, after))) {
      after = names.get(names.size() - 1);
    }
    return names;
  }
}
