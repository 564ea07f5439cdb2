package io.balsa.kv.executable;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A part of a file that is mapped into this process.
 *
 * @param size in bytes
 */
record FileMapping(long address, long size) {
  /** The first line of a mapping: addresses, permissions, offset, device, inode, file. */
  private static final Pattern FIRST_LINE =
      Pattern.compile("([0-9a-f]+)-([0-9a-f]+) (\\S+) \\S+ \\S+ \\S+ *(.*)");

  private static final Pattern CHANGED = Pattern.compile("(?:Anonymous|Swap): +[1-9][0-9]* kB");

  /**
   * Returns the mappings whose content equals that of the file, and which can't be changed. Their pages can be removed
   * from memory without losing anything.
   *
   * @param lines the content of {@code /proc/self/smaps}
   */
  static List<FileMapping> unchanged(List<String> lines) {
    List<FileMapping> unchanged = new ArrayList<>();
    boolean isCandidate = false;
    for (String line : lines) {
      Matcher first = FIRST_LINE.matcher(line);
      if (first.matches()) {
        isCandidate = first.group(3).startsWith("r-") && first.group(4).startsWith("/");
        if (isCandidate) {
          long address = Long.parseUnsignedLong(first.group(1), 16);
          long end = Long.parseUnsignedLong(first.group(2), 16);
          unchanged.add(new FileMapping(address, end - address));
        }
      } else if (isCandidate && CHANGED.matcher(line).matches()) {
        // The loader has adapted addresses in these pages before it protected them.
        unchanged.remove(unchanged.size() - 1);
        isCandidate = false;
      }
    }
    return unchanged;
  }
}
