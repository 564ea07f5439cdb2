package io.balsa.kv.quota;

import com.google.protobuf.ByteString;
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
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the total size of the current keys and values with each of some prefixes. Thread-safe.
 *
 * <p>The apply thread adds the effect of each event. For a new prefix, after a restore, and if events are missing, a
 * background task scans the keys. Its result corrects the size that was assumed at the start of the scan. Until then,
 * the sizes are estimates.
 */
public final class PrefixSizes implements ApplyListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PrefixSizes.class);

  private final KvStateMachine state;
  private final Supplier<Set<ByteString>> prefixes;
  private final Lane scanner;

  /** The size of each tracked prefix. The apply thread replaces the list. */
  private volatile List<Size> sizes = List.of();

  /** The scan that follows the running one. A running scan always finishes, or frequent requests would starve it. */
  private final AtomicReference<@Nullable Scan> nextScan = new AtomicReference<>();

  private volatile boolean isClosed;

  /** The revision that the sizes refer to. Confined to the apply thread. */
  private long revision;

  /** The size of a prefix is the sum of its events' effects, plus the correction that the last scan has found. */
  private record Size(
      ByteString prefix, AtomicLong bytes, AtomicLong correction, AtomicBoolean isMeasured) {}

  /** A retained state, with the sum of the events' effects on each prefix until then. */
  private record Scan(PublishedState state, List<Size> sizes, List<Long> assumed) {}

  /** Must be created before entries are applied, and closed before the state. */
  public PrefixSizes(
      RaftRuntime runtime, KvStateMachine state, Supplier<Set<ByteString>> prefixes) {
    this.scanner = runtime.lane("kv-prefix-sizes");
    this.state = state;
    this.prefixes = prefixes;
    onLimitsChanged();
    state.addListener(this);
  }

  /** Returns the size of a prefix in bytes; 0 if it isn't tracked. */
  public long bytes(ByteString prefix) {
    return find(prefix)
        .map(size -> Math.max(0, size.bytes.get() + size.correction.get()))
        .orElse(0L);
  }

  /** Returns whether the first scan of a prefix has ended. */
  boolean isMeasured(ByteString prefix) {
    return find(prefix).filter(size -> size.isMeasured.get()).isPresent();
  }

  private Optional<Size> find(ByteString prefix) {
    return sizes.stream().filter(size -> size.prefix.equals(prefix)).findFirst();
  }

  @Override
  public void onLimitsChanged() {
    List<Size> before = sizes;
    sizes = currentSizes();
    if (!before.containsAll(sizes)) {
      startScan();
    }
  }

  private List<Size> currentSizes() {
    return prefixes.get().stream()
        .map(prefix ->
            find(prefix)
                .orElseGet(() ->
                    new Size(prefix, new AtomicLong(), new AtomicLong(), new AtomicBoolean())))
        .toList();
  }

  /** Returns the size of a key with its value; 0 for null, which stands for a key that doesn't exist. */
  static long sizeOf(@Nullable KeyValue kv) {
    return kv == null ? 0 : (long) kv.getKey().size() + kv.getValue().size();
  }

  @Override
  public void onApplied(List<RevisionEvents> revisions, long newRevision) {
    if (sizes.isEmpty()) {
      return;
    }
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
    sizes = currentSizes();
    if (!sizes.isEmpty()) {
      startScan();
    }
  }

  /**
   * Queues a scan of the published state. Must run while no batch is being applied, so that this state is the one that the sizes
   * refer to.
   */
  private void startScan() {

    PublishedState now = state.retain();
    revision = now.state().revision();
    Scan outdated =
        nextScan.getAndSet(
            new Scan(now, sizes, sizes.stream().map(size -> size.bytes.get()).toList()));
    if (outdated != null) {
      release(outdated);
    } else if (!scanner.tryExecute(this::scan)) {
      release(nextScan.getAndSet(null));
    }
  }

  private static void release(@Nullable Scan scan) {
    if (scan != null) {
      scan.state.snapshot().close();
    }
  }

  private void scan() {
    Scan scan = Objects.requireNonNull(nextScan.getAndSet(null));
    try {
      for (int i = 0; i < scan.sizes.size(); i++) {
        Size size = scan.sizes.get(i);
        long measured = measure(scan.state, size.prefix);
        if (!isClosed) {
          size.correction.set(measured - scan.assumed.get(i));
          size.isMeasured.set(true);
        }
      }
    } catch (RuntimeException e) {
      LOG.error("can't measure the key prefixes; their quotas are inexact until the next start", e);
    } finally {
      release(scan);
    }
  }

  private long measure(PublishedState now, ByteString prefix) {
    Bytes end = KeyRange.prefix(Bytes.wrap(prefix.toByteArray())).end();
    long bytes = 0;
    try (VersionCursor keys =
        now.reader().latest(prefix, ByteString.copyFrom(end.toByteArray()), Direction.UP)) {
      while (!isClosed && keys.next()) {
        bytes += sizeOf(keys.read());
      }
    }
    return bytes;
  }

  /** Ends a running scan without waiting for it. Idempotent. */
  @Override
  public void close() {
    isClosed = true;
    scanner.shutdown();
  }
}
