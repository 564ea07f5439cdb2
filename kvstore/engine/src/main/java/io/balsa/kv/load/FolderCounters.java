package io.balsa.kv.load;

import com.google.protobuf.ByteString;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The counters behind the metrics of key prefixes, whose series must be exact and stable. Each folder
 * directly below one of the given prefixes has its own counters. For example, {@code /registry/} leads to counters for
 * {@code /registry/pods/} and {@code /registry/leases/}. Thread-safe.
 */
public final class FolderCounters {
  /** The maximum number of prefixes with counters. Their number and length are limited because clients choose the keys. */
  static final int PREFIXES_MAX = 200;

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

    /** The number of calls that only read. */
    public long reads() {
      return reads.sum();
    }

    /** The size of the responses and watch events. */
    public long readBytes() {
      return readBytes.sum();
    }

    /** The number of calls that write. */
    public long writes() {
      return writes.sum();
    }

    /** The size of the requests that write. */
    public long writtenBytes() {
      return writtenBytes.sum();
    }
  }

  /** @param parents prefixes that end with a slash; if there are none, nothing is counted */
  public FolderCounters(List<ByteString> parents) {
    // The longest one comes first, because a key belongs to the longest of all matching prefixes.
    this.parents =
        parents.stream().sorted(Comparator.comparing(ByteString::size).reversed()).toList();
  }

  /** Whether any prefix is counted. */
  public boolean isEnabled() {
    return !parents.isEmpty();
  }

  void add(ByteString key, Usage usage) {
    if (isEnabled() && !key.isEmpty() && usage.rejections() == 0) {
      Counters folder = of(key);
      folder.reads.add((long) usage.reads());
      folder.readBytes.add((long) usage.readBytes());
      folder.writes.add((long) usage.writes());
      folder.writtenBytes.add((long) usage.writtenBytes());
    }
  }

  /** Whether metrics may show this prefix, because it is one of the configured prefixes or a folder directly below one. */
  public boolean mayName(ByteString prefix) {
    return prefix.equals(prefixOf(prefix));
  }

  /** Returns the counters of each prefix. */
  public Map<ByteString, Counters> byPrefix() {
    return new LinkedHashMap<>(counters);
  }

  /** Returns the counters of all other keys. */
  public Counters other() {
    return other;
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
        : counters.computeIfAbsent(
            KeyPrefixes.copyOf(prefix, prefix.size()), first -> new Counters());
  }

  /** Returns the folder of a key below its parent, or the parent if the key is directly below it. */
  private @Nullable ByteString prefixOf(ByteString key) {
    for (ByteString parent : parents) {
      if (key.startsWith(parent)) {
        int end = parent.size();
        while (end < key.size() && key.byteAt(end) != '/') {
          end++;
        }
        boolean isFolder = end < key.size() && end < KeyPrefixes.BYTES_MAX;
        return isFolder ? key.substring(0, end + 1) : parent;
      }
    }
    return null;
  }
}
