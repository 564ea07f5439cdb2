package io.balsa.kv.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.proto.Event;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts reads and writes by key prefix, to show which application or Kubernetes resource causes the load. Each folder
 * directly below one of the given prefixes has its own counters. For example, {@code /registry/} leads to counters for
 * {@code /registry/pods/} and {@code /registry/leases/}. Thread-safe.
 */
public final class PrefixTraffic {
  /** Clients choose the keys, so the number and length of the prefixes are limited. */
  static final int PREFIXES_MAX = 200;

  static final int PREFIX_BYTES_MAX = 200;

  private static final int DESCRIBED_PREFIXES = 5;

  private final List<ByteString> parents;
  private final Map<ByteString, Counters> counters = new ConcurrentHashMap<>();

  /** The traffic that belongs to no prefix, or that exceeds the maximum number of prefixes. */
  private final Counters other = new Counters();

  /** The traffic of a prefix since the start of this member. */
  public static final class Counters {
    private final LongAdder reads = new LongAdder();
    private final LongAdder readBytes = new LongAdder();
    private final LongAdder writes = new LongAdder();
    private final LongAdder writtenBytes = new LongAdder();

    /** The number of range requests that this member has answered. */
    public long reads() {
      return reads.sum();
    }

    /** The size of the responses to range requests. */
    public long readBytes() {
      return readBytes.sum();
    }

    /** The number of keys that were put or deleted through any member. */
    public long writes() {
      return writes.sum();
    }

    /** The size of the written keys and values. */
    public long writtenBytes() {
      return writtenBytes.sum();
    }
  }

  /** @param parents prefixes that end with a slash; if there are none, nothing is counted */
  public PrefixTraffic(List<ByteString> parents) {
    // The longest one comes first, because a key belongs to the longest of all matching prefixes.
    this.parents =
        parents.stream().sorted(Comparator.comparing(ByteString::size).reversed()).toList();
  }

  /** Whether any prefix is counted. */
  public boolean isEnabled() {
    return !parents.isEmpty();
  }

  /** Counts a response to a range request, which belongs to the prefix of the range's first key. */
  public void onRead(ByteString key, long responseBytes) {
    if (isEnabled()) {
      Counters folder = of(key);
      folder.reads.increment();
      folder.readBytes.add(responseBytes);
    }
  }

  /** Counts a put or a deletion. */
  void onWrite(Event event) {
    ByteString key = event.getKv().getKey();
    Counters folder = of(key);
    folder.writes.increment();
    folder.writtenBytes.add(key.size() + event.getKv().getValue().size());
  }

  /** Returns the counters of each prefix. */
  public Map<ByteString, Counters> byPrefix() {
    return new LinkedHashMap<>(counters);
  }

  /** Returns the counters of all other keys. */
  public Counters other() {
    return other;
  }

  /** Returns the prefixes with the most written bytes, for a line in the log. */
  public String describeWrites() {
    if (!isEnabled()) {
      return "--balsa-metrics-prefixes would show which keys are written most";
    }
    return counters.entrySet().stream()
        .sorted(Comparator.comparingLong(folder -> -folder.getValue().writtenBytes()))
        .limit(DESCRIBED_PREFIXES)
        .map(
            folder ->
                "%s (%d MB in %d writes)"
                    .formatted(
                        TextFormat.escapeBytes(folder.getKey()),
                        folder.getValue().writtenBytes() / 1_000_000,
                        folder.getValue().writes()))
        .collect(Collectors.joining(", ", "most written since the start of this member: ", ""));
  }

  private Counters of(ByteString key) {
    ByteString prefix = prefixOf(key);
    if (prefix == null) {
      return other;
    }
    Counters known = counters.get(prefix);
    if (known != null) {
      return known;
    }
    return counters.size() >= PREFIXES_MAX
        ? other
        : counters.computeIfAbsent(copyOf(prefix), first -> new Counters());
  }

  /** A copy doesn't retain the request or event that contains the key. */
  private static ByteString copyOf(ByteString prefix) {
    return ByteString.copyFrom(prefix.toByteArray());
  }

  /** Returns the folder of a key below its parent, or the parent if the key is directly below it. */
  private @Nullable ByteString prefixOf(ByteString key) {
    for (ByteString parent : parents) {
      if (key.startsWith(parent)) {
        int end = parent.size();
        while (end < key.size() && key.byteAt(end) != '/') {
          end++;
        }
        boolean isFolder = end < key.size() && end < PREFIX_BYTES_MAX;
        return isFolder ? key.substring(0, end + 1) : parent;
      }
    }
    return null;
  }
}
