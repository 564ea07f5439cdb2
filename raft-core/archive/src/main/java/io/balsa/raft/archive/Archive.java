package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;

/** The snapshots and log entries of one group in an object store. Thread-safe. Methods block while they read. */
public final class Archive {
  final ObjectStore store;
  final Optional<ReadAhead.Threads> readAhead;
  private final Envelope envelope;

  /** @param key 32 random bytes that encrypt and authenticate all objects, but not their names; empty for none */
  public Archive(ObjectStore store, Optional<Bytes> key) {
    this(store, new Envelope(key), Optional.empty());
  }

  private Archive(ObjectStore store, Envelope envelope, Optional<ReadAhead.Threads> readAhead) {
    this.store = store;
    this.envelope = envelope;
    this.readAhead = readAhead;
  }

  /** Returns a view whose readers fetch up to 16 objects or 16 MiB at the same time, to hide the latency of a remote store. */
  @Internal
  public Archive withReadAhead(RaftRuntime runtime) {
    RaftRuntime.Pool pool = runtime.pool("balsa-archive-read-ahead", ReadAhead.OBJECTS_MAX);
    return new Archive(store, envelope, Optional.of(new ReadAhead.Threads(runtime, pool)));
  }

  /** Returns a view that uses the store through a decorator, for example to limit the duration of calls. */
  @Internal
  public Archive through(UnaryOperator<ObjectStore> decorator) {
    return new Archive(decorator.apply(store), envelope, readAhead);
  }

  public boolean isEncrypted() {
    return envelope.hasKey();
  }

  /** Reads which {@link Timeline} (one cluster's log in the archive) is the owner, from which a restore reads by default. */
  @Internal
  public Ownership ownership() throws IOException {
    return new Ownership(this);
  }

  /** Returns the id of every {@link Timeline} (archived log), even if its {@link TimelineHead} record is damaged or missing. */
  @Internal
  public SortedSet<String> timelineIds() throws IOException {
    SortedSet<String> ids = new TreeSet<>();
    for (String kind : List.of(ObjectNames.HEADS, ObjectNames.SNAPSHOTS)) {
      Listing.all(store, kind).forEach(name -> ids.add(name.split("/", -1)[1]));
    }
    ids.removeIf(id -> !ObjectNames.ID.matcher(id).matches());
    return ids;
  }

  /** Returns a reader for a timeline, without accessing the store. */
  @Internal
  public TimelineReader read(String timelineId) {
    return new TimelineReader(this, new ObjectNames(timelineId));
  }

  /**
   * Returns readers for all timelines, the oldest first, even if their heads are damaged. Omits the timelines of {@linkplain
   * Ownership.Role#REHEARSAL restore rehearsals}.
   */
  @Internal
  public List<TimelineReader> readAll() throws IOException {
    Ownership ownership = ownership();
    List<TimelineReader> timelines = new ArrayList<>();
    for (String id : ownership.timelines()) {
      if (ownership.role(id) != Ownership.Role.REHEARSAL) {
        timelines.add(read(id));
      }
    }
    return timelines;
  }

  /** Returns a reader for the {@link Timeline} (archived log) that owns the archive now. Fails like {@link #readAt}. */
  @Internal
  public TimelineReader readLatest() throws IOException {
    return read(ownership().lineage().get(0));
  }

  /**
   * Returns a reader for the {@link Timeline} (archived log) that owned the archive at this time. If the time precedes all
   * owners, returns a reader for the first owner.
   *
   * @throws IOException if the archive is empty, or if it is uncertain which timeline has the latest data
   */
  @Internal
  public TimelineReader readAt(long timeMillis) throws IOException {
    Ownership ownership = ownership();
    List<String> lineage = ownership.lineage();
    int chosen = 0;
    while (chosen < lineage.size() - 1
        && startMillis(lineage.get(chosen), ownership) > timeMillis) {
      chosen++;
    }
    // Refuses to choose a timeline if a former owner of the archive also covers the requested time.
    // That can happen after an ownership conflict, or with a wrong clock.
    for (String earlier : lineage.subList(chosen + 1, lineage.size())) {
      if (ownership
          .head(earlier)
          .filter(head -> Math.max(head.end().timeMillis(), head.provenMillis()) > timeMillis)
          .isPresent()) {
        throw new Ownership.AmbiguousException(
            "the timelines %s and %s both contain %s: specify one"
                .formatted(earlier, lineage.get(chosen), Instant.ofEpochMilli(timeMillis)));
      }
    }
    return read(lineage.get(chosen));
  }

  /**
   * Returns when a timeline began: the minimum of the times in its head and snapshots, because any one of these times may come
   * from a clock that was ahead.
   */
  private long startMillis(String id, Ownership ownership) throws IOException {
    return LongStream.concat(
            ownership.head(id).stream()
                .mapToLong(head -> Math.min(head.startMillis(), head.end().timeMillis())),
            read(id).snapshots().stream().mapToLong(snapshot -> snapshot.last().timeMillis()))
        .min()
        .orElse(0);
  }

  /**
   * Writes a marker that tells the readers of a timeline that its group now archives to another location. This needs no
   * encryption key. The marker stops no archiver, because the caller may be only a copy of the group: an archiver that still
   * writes the timeline here removes the marker at its next periodic check.
   *
   * @throws IOException also if this archive lacks the timeline
   */
  @Internal
  public void markMoved(String timelineId, String location) throws IOException {
    TimelineReader timeline = read(timelineId);
    if (timeline.snapshots().isEmpty()) {
      throw new IOException("it lacks timeline " + timelineId);
    }
    String name = timeline.names.move();
    store.put(name, Envelope.PLAIN.seal(name, Bytes.utf8(location), () -> 0));
  }

  /**
   * Returns the highest epoch of terms that any timeline may have reached. Fails if {@code newTimeline} already exists: its own
   * epoch would count, so the node being restored would get a higher term than the members that were restored earlier, and depose
   * them.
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

  <T> T get(String name, Function<ByteBuffer, T> decoder) throws IOException {
    Bytes object = store.get(name).orElseThrow(() -> new ArchiveException(name, "is missing"));
    return decode(name, object, decoder);
  }

  <T> T decode(String name, Bytes object, Function<ByteBuffer, T> decoder) throws IOException {
    try {
      return decoder.apply(envelope.open(name, object).asByteBuffer());
    } catch (RuntimeException e) {
      throw new ArchiveException(name, "is malformed: " + e);
    }
  }

  /** Wraps the body in an {@link Envelope} and stores it. Returns the bytes as they were stored. */
  Bytes put(String name, Bytes body, RandomGenerator secureRandom) throws IOException {
    Bytes object = envelope.seal(name, body, secureRandom);
    store.put(name, object);
    return object;
  }
}
