package io.balsa.raft.server.former;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.server.former.FormerData.Reason;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The stored record of one copy in {@link FormerFolders}.
 *
 * @param groups the names of the groups by their ids; "" for a name that is lost
 * @param origins where a repair of the log has left each part, relative to the host's directory. A part on another volume stays there
 */
@Internal
public record FormerFolder(
    String name,
    Reason reason,
    long millis,
    SortedMap<Long, String> groups,
    SortedMap<Part, String> origins) {
  /*
   *   reason DAMAGED_LOG_UNPROVEN
   *   millis 1893456003720
   *   group 7 tickets
   *   origin log/log.kept-1
   */
  private static final Pattern RECORD =
      Pattern.compile("reason (\\w+)\nmillis (-?\\d{1,18})\n(.*)", Pattern.DOTALL);
  private static final Pattern GROUP = Pattern.compile("(?m)^group (\\d{1,18}) ([\\w.-]*)$");

  /** A folder of {@code DirectoryRepair}, beside or within the directory that it has emptied. */
  static final Pattern ORIGIN =
      Pattern.compile("(?:\\w+/)?(log|snapshots|state)\\.((damaged|kept)-(\\d{1,9}))");

  private static final Pattern NAME = Pattern.compile("(?:g(\\d{1,18})|all)(\\D+)(\\d{1,18})");

  /** The directories of a host, and of a copy. */
  public enum Part {
    LOG,
    SNAPSHOTS,
    STATE;

    public String directory() {
      return name().toLowerCase(Locale.ROOT);
    }

    static Part in(Matcher origin) {
      return valueOf(origin.group(1).toUpperCase(Locale.ROOT));
    }
  }

  /** Describes a new copy of one replica. */
  public static FormerFolder of(GroupId group, String groupName, Reason reason, long millis) {
    return new FormerFolder(
        "g" + group.value() + infix(reason) + millis,
        reason,
        millis,
        new TreeMap<>(Map.of(group.value(), groupName)),
        new TreeMap<>());
  }

  /** Describes a new copy of all replicas. */
  static FormerFolder ofAll(Reason reason, long millis, SortedMap<Part, String> origins) {
    return new FormerFolder(
        "all" + infix(reason) + millis, reason, millis, new TreeMap<>(), origins);
  }

  /**
   * Release 0.1 stores no record, and knows a copy only by its name. It lets all names that begin with {@code gID-} expire, unless
   * they contain {@code -outvoted-} or {@code -unfinished-}.
   */
  private static String infix(Reason reason) {
    return switch (reason) {
      case OUTVOTED -> "-outvoted-";
      case UNPROVEN -> ".unproven-";
      case UNCOMMITTED -> "-uncommitted-";
      case RECOVERY -> "-";
      case DAMAGED -> "-damaged-";
      case UNCOMPARED -> "-uncompared-";
      case DAMAGED_LOG -> ".damaged-";
      case DAMAGED_LOG_UNPROVEN -> ".kept-";
      case UNKNOWN -> "-unfinished-";
    };
  }

  /** Describes a folder that has no record. Returns empty if no host has chosen its name. */
  static Optional<FormerFolder> ofName(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      return Optional.empty();
    }
    SortedMap<Long, String> groups = new TreeMap<>();
    Optional.ofNullable(parts.group(1)).ifPresent(id -> groups.put(Long.valueOf(id), ""));
    long millis = Long.parseLong(parts.group(3));
    return Stream.of(Reason.values())
        .filter(reason -> infix(reason).equals(parts.group(2)))
        .filter(reason -> isOfAll(reason) == groups.isEmpty())
        .findAny()
        .map(reason -> new FormerFolder(name, reason, millis, groups, new TreeMap<>()));
  }

  /** Returns empty if the record is damaged. Skips the lines that a later release has added. */
  static Optional<FormerFolder> decode(String name, byte[] content) {
    Matcher record = RECORD.matcher(new String(content, UTF_8));
    if (!record.matches()) {
      return Optional.empty();
    }
    Reason reason = reasonNamed(record.group(1));
    SortedMap<Long, String> groups = new TreeMap<>();
    GROUP
        .matcher(record.group(3))
        .results()
        .forEach(group -> groups.put(Long.valueOf(group.group(1)), group.group(2)));
    SortedMap<Part, String> origins = new TreeMap<>();
    record
        .group(3)
        .lines()
        .filter(line -> line.startsWith("origin "))
        .map(line -> ORIGIN.matcher(line.substring("origin ".length())))
        .filter(Matcher::matches)
        .forEach(origin -> origins.put(Part.in(origin), origin.group()));
    return Optional.of(
        new FormerFolder(name, reason, Long.parseLong(record.group(2)), groups, origins));
  }

  /** A reason of a later release is unknown, so that its copy is kept. */
  static Reason reasonNamed(String name) {
    return Stream.of(Reason.values())
        .filter(known -> known.name().equals(name))
        .findAny()
        .orElse(Reason.UNKNOWN);
  }

  byte[] encode() {
    StringBuilder text = new StringBuilder("reason " + reason + "\nmillis " + millis + "\n");
    groups.forEach((id, group) -> text.append("group " + id + " " + group + "\n"));
    origins.values().forEach(origin -> text.append("origin " + origin + "\n"));
    return text.toString().getBytes(UTF_8);
  }

  /** Adds the names of the copy's groups, as far as they are missing. */
  FormerFolder withNames(Map<Long, String> known) {
    SortedMap<Long, String> named = new TreeMap<>(groups);
    if (isOfAll(reason) && groups.isEmpty()) {
      named.putAll(known);
    }
    named.replaceAll((id, group) -> group.isEmpty() ? known.getOrDefault(id, "") : group);
    return new FormerFolder(name, reason, millis, named, origins);
  }

  private static boolean isOfAll(Reason reason) {
    return reason == Reason.DAMAGED_LOG || reason == Reason.DAMAGED_LOG_UNPROVEN;
  }

  /** Returns the group of a copy of one replica. */
  public Optional<GroupId> group() {
    return isOfAll(reason) || groups.size() != 1
        ? Optional.empty()
        : Optional.of(GroupId.of(groups.firstKey()));
  }

  /** Returns the name of one of the copy's groups, or else its id. */
  public String nameOf(GroupId group) {
    String known = groups.getOrDefault(group.value(), "");
    return known.isEmpty() ? "g" + group.value() : known;
  }

  FormerData describe(long sizeBytes) {
    return new FormerData(
        name, group().map(this::nameOf), reason, Instant.ofEpochMilli(millis), sizeBytes);
  }
}
