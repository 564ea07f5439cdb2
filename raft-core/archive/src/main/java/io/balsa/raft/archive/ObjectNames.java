package io.balsa.raft.archive;

import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of a timeline's objects. Numbers are hexadecimal, and names are ordered by their last entry.
 *
 * <pre>
 * timelines/ID                           the head
 * log/ID/LAST-FIRST-TIME-SIZE-WRITER     a segment; slashes in LAST keep directories small
 * snapshots/ID/LAST-0-TIME-SIZE-WRITER   a snapshot's manifest, written after its parts
 * forks/ID/LAST-0-TIME-0-WRITER          marks that two logs have written the entries after LAST
 * origins/ID-WRITER                      marks the location that the timeline's first writer has chosen
 * moves/ID                               says, unencrypted, in which location the group continues
 * claims/EPOCH-KIND-ID                   a {@link Claim}
 * parts/ID/LAST-UPLOAD/NUMBER            a part of a snapshot
 * </pre>
 */
record ObjectNames(String id) {
  static final String HEADS = "timelines/";
  static final String SNAPSHOTS = "snapshots/";
  static final String LOG = "log/";
  static final String FORKS = "forks/";
  static final String PARTS = "parts/";
  static final Pattern ID = Pattern.compile("[\\w-]{1,64}");

  private static final Pattern OBJECT =
      Pattern.compile(
          "\\w+/[\\w-]+/(0H{9})/?(H{3})/?(H{3})-(H{1,15})-(H{1,15})-(H{1,15})-(H{1,16})-(H{1,16})"
              .replace("H", "[0-9a-f]"));

  ObjectNames {
    checkId(id);
  }

  static void checkId(String id) {
    if (!ID.matcher(id).matches()) {
      throw new IllegalArgumentException(
          "a timeline's id has 1 to 64 letters, digits, _ and -, unlike \"" + id + "\"");
    }
  }

  String head() {
    return HEADS + id;
  }

  String origin(Writer first) {
    return "origins/%s-%x-%x".formatted(id, first.term(), first.nonce());
  }

  String move() {
    return "moves/" + id;
  }

  String prefix(String kind) {
    return kind + id + "/";
  }

  /** Returns the common name prefix of the objects of this kind whose last log entry has this index. */
  String prefix(String kind, long index) {
    StringBuilder digits = new StringBuilder(HexFormat.of().toHexDigits(index));
    return prefix(kind) + (kind.equals(LOG) ? digits.insert(13, '/').insert(10, '/') : digits);
  }

  String of(String kind, long firstIndex, LogPoint last, long sizeBytes, Writer writer) {
    return "%s-%x-%x-%x-%x-%x"
        .formatted(
            prefix(kind, last.index()),
            firstIndex,
            last.timeMillis(),
            sizeBytes,
            writer.term(),
            writer.nonce());
  }

  /** Parses the names of objects. Omits stray files, such as temporary ones. */
  static List<ArchivedObject> parse(Collection<String> names) {
    return names.stream().flatMap(name -> parse(name).stream()).toList();
  }

  private static Optional<ArchivedObject> parse(String name) {
    Matcher match = OBJECT.matcher(name);
    if (!match.matches()) {
      return Optional.empty();
    }
    long index = hex(match.group(1) + match.group(2) + match.group(3));
    LogPoint last = new LogPoint(index, hex(match.group(5)));
    Writer writer = new Writer(hex(match.group(7)), hex(match.group(8)));
    return Optional.of(
        new ArchivedObject(name, hex(match.group(4)), last, hex(match.group(6)), writer));
  }

  private static long hex(String digits) {
    return Long.parseUnsignedLong(digits, 16);
  }
}
