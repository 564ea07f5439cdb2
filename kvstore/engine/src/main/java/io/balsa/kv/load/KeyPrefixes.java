package io.balsa.kv.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Map;
import java.util.TreeMap;

/**
 * Groups keys by prefixes that need no configuration. Stateless.
 *
 * <pre>
 *   /registry/pods/default/web-1          /registry/pods/                  two folders
 *   /registry/example.com/widgets/a/b     /registry/example.com/widgets/   three, if the second is an API group
 *   session:4711, job-17                  session:, job-                   a flat key's text before a number, or through a colon
 *   7f3a9c                                (none)
 * </pre>
 */
public final class KeyPrefixes {
  /** The maximum length of a prefix. */
  public static final int BYTES_MAX = 128;

  /** The minimum length of the prefix of a key without folders. A shorter text is probably random. */
  private static final int STEM_BYTES_MIN = 3;

  /** The share of the total load that a prefix needs to be listed. The load of a prefix with less is added to its parent. */
  private static final double SHARE_MIN = 0.02;

  private KeyPrefixes() {}

  /** Returns a copy, which doesn't retain the message that contains the key. */
  static ByteString of(ByteString key) {
    int size = Math.min(key.size(), BYTES_MAX);
    int end = 0;
    int foldersMax = 2;
    for (int i = 1, folders = 0; i < size && folders < foldersMax; i++) {
      if (key.byteAt(i) == '/') {
        folders++;
        end = i + 1;
      } else if (key.byteAt(i) == '.' && folders == 1) {
        foldersMax = 3;
      }
    }
    return copyOf(key, end > 0 ? end : stemBytes(key, size));
  }

  private static int stemBytes(ByteString key, int size) {
    int end = 0;
    while (end < size && key.byteAt(end) >= ' ' && !Character.isDigit(key.byteAt(end))) {
      if (key.byteAt(end++) == ':') {
        break;
      }
    }
    return end < STEM_BYTES_MIN ? 0 : end;
  }

  /** Copies the start of a key. */
  public static ByteString copyOf(ByteString key, int bytesMax) {
    return UnsafeByteOperations.unsafeWrap(
        key.substring(0, Math.min(key.size(), bytesMax)).toByteArray());
  }

  /**
   * Adds prefixes with little load to their parents, so that a flood of {@code /users/ID/name} appears as {@code /users/}.
   * Returns escaped names.
   */
  static Map<String, Usage> rollUp(Map<ByteString, Usage> byPrefix) {
    double weightMin = SHARE_MIN * byPrefix.values().stream().mapToDouble(Usage::weight).sum();
    TreeMap<ByteString, Usage> open = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    open.putAll(byPrefix);
    Map<String, Usage> named = new TreeMap<>();
    // Go in descending order, which visits children before their parent.
    for (var last = open.pollLastEntry(); last != null; last = open.pollLastEntry()) {
      ByteString prefix = last.getKey();
      if (prefix.isEmpty() || last.getValue().weight() >= weightMin) {
        named.merge(
            prefix.isEmpty() ? LoadReports.OTHER_KEYS : TextFormat.escapeBytes(prefix),
            last.getValue(),
            Usage::plus);
      } else {
        open.merge(parentOf(prefix), last.getValue(), Usage::plus);
      }
    }
    return named;
  }

  private static ByteString parentOf(ByteString prefix) {
    for (int i = prefix.size() - 2; i > 0; i--) {
      if ("/-_.".indexOf(prefix.byteAt(i)) >= 0) {
        return prefix.substring(0, i + 1);
      }
    }
    return ByteString.EMPTY;
  }
}
