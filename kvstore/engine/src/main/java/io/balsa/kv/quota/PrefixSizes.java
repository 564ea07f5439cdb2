package io.balsa.kv.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.mvcc.VersionCursor;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the total size of the current keys and values with each of some prefixes. Thread-safe.
 *
 * <p>The apply thread adds the effect of each event. At the start, after a restore, and if events are missing, a
 * background task scans the keys. Its result corrects the size that was assumed at the start of the scan. Until then,
 * the sizes are estimates.
 */
public final class PrefixSizes implements ApplyListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PrefixSizes.class);

  private final KvStateMachine state;
  private final List<Size> sizes;
  private final Lane scanner;

  /** Counts the scans. A scan ends without a result if another one has started. Written while holding the lock. */
  private volatile int scans;

  /** The revision that the sizes refer to. Confined to the apply thread. */
  private long revision;

  private record Size(ByteString prefix, AtomicLong bytes) {}

  /** Must be created before entries are applied, and closed before the state. */
  public PrefixSizes(RaftRuntime runtime, KvStateMachine state, Set<ByteString> prefixes) {
    this.scanner = runtime.lane("kv-prefix-sizes");
    this.state = state;
    this.sizes = prefixes.stream().map(prefix -> new Size(prefix, new AtomicLong())).toList();
    if (!sizes.isEmpty()) {
      startScan();
      state.addListener(this);
    }
  }

  /** Returns the size of one of the prefixes in bytes. */
  public long bytes(ByteString prefix) {
    for (Size size : sizes) {
      if (size.prefix.equals(prefix)) {
        return Math.max(0, size.bytes.get());
      }
    }
    throw new IllegalArgumentException(
        "the prefix isn't tracked: " + TextFormat.escapeBytes(prefix));
  }

  /** Returns the size of a key with its value; 0 for null, which stands for a key that doesn't exist. */
  static long sizeOf(@Nullable KeyValue kv) {
    return kv == null ? 0 : (long) kv.getKey().size() + kv.getValue().size();
  }

  @Override
  public void onApplied(List<RevisionEvents> revisions, long newRevision) {
    boolean isComplete = revisions.size() == newRevision - revision;
    for (RevisionEvents events : revisions) {
      isComplete &= add(events);
    }
    revision = newRevision;
    if (!isComplete) {
      startScan();
    }
  }

  /** Adds the effect of a revision. Returns false if a previous value was already compacted. */
  private boolean add(RevisionEvents events) {
    boolean isComplete = true;
    // If a revision changes a key twice, both events have the same prev_kv.
    Map<ByteString, Long> changed = new HashMap<>();
    for (int i = 0; i < events.events().size(); i++) {
      Event event = events.events().get(i);
      ByteString key = event.getKv().getKey();
      if (isTracked(key)) {
        long after = event.getType() == Event.EventType.DELETE ? 0 : sizeOf(event.getKv());
        Long earlier = changed.put(key, after);
        OptionalLong before =
            earlier != null ? OptionalLong.of(earlier) : sizeBefore(event, events.omittedPrevKv(i));
        add(key, after - before.orElse(0));
        isComplete &= before.isPresent();
      }
    }
    return isComplete;
  }

  private void add(ByteString key, long bytes) {
    for (Size size : sizes) {
      if (key.startsWith(size.prefix)) {
        size.bytes.addAndGet(bytes);
      }
    }
  }

  private boolean isTracked(ByteString key) {
    return sizes.stream().anyMatch(size -> key.startsWith(size.prefix));
  }

  private OptionalLong sizeBefore(Event event, HistoryPosition omitted) {
    if (omitted.isNone()) {
      return OptionalLong.of(sizeOf(event.getPrevKv()));
    }
    KeyValue previous = state.events().readVersion(omitted);
    return previous == null ? OptionalLong.empty() : OptionalLong.of(sizeOf(previous));
  }

  @Override
  public void onRestored() {
    startScan();
  }

  /** Runs while no batch is applied, so the published state is the one that the sizes refer to. */
  private synchronized void startScan() {

    PublishedState now = state.retain();
    revision = now.state().revision();
    int scan = scans + 1;
    scans = scan;
    long[] assumed = sizes.stream().mapToLong(size -> size.bytes.get()).toArray();
    if (!scanner.tryExecute(() -> scan(scan, now, assumed))) {
      now.snapshot().close();
    }
  }

  private void scan(int scan, PublishedState now, long[] assumed) {
    try {
      for (int i = 0; i < sizes.size(); i++) {
        Size size = sizes.get(i);
        correct(scan, size, measure(scan, now, size.prefix) - assumed[i]);
      }
    } catch (RuntimeException e) {
      LOG.error("can't measure the key prefixes; their quotas are inexact until the next start", e);
    } finally {
      now.snapshot().close();
    }
  }

  private long measure(int scan, PublishedState now, ByteString prefix) {
    Bytes end = KeyRange.prefix(Bytes.wrap(prefix.toByteArray())).end();
    long bytes = 0;
    try (VersionCursor keys =
        now.reader().latest(prefix, ByteString.copyFrom(end.toByteArray()), Direction.UP)) {
      while (scan == scans && keys.next()) {
        bytes += sizeOf(keys.read());
      }
    }
    return bytes;
  }

  private synchronized void correct(int scan, Size size, long bytes) {
    if (scan == scans) {
      size.bytes.addAndGet(bytes);
    }
  }

  /** Ends a running scan without waiting for it. Idempotent. */
  @Override
  public synchronized void close() {
    scans = scans + 1;
    scanner.shutdown();
  }
}
