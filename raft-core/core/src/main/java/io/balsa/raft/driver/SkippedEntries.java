package io.balsa.raft.driver;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The commands that an operator has decided to drop, because no version of the state machine can apply them. */
final class SkippedEntries {
  /** The system property that lists the entries, for example {@code g0/12@t3,g7/40@t5}. */
  static final String PROPERTY = "balsa.skipEntries";

  /** The refusal reason that is reported for a skipped command. */
  static final String REASON = "an operator has dropped this command with " + PROPERTY;

  private static final Logger log = LoggerFactory.getLogger(SkippedEntries.class);
  private static final Pattern ENTRY = Pattern.compile("g(\\d{1,18})/(\\d{1,18})@t(\\d{1,18})");

  private SkippedEntries() {}

  /** Formats the entry in the syntax of {@link #PROPERTY}. */
  static String format(GroupId group, EntryId id) {
    return group + "/" + id;
  }

  /** Returns the group's skipped entries. Throws {@link InvalidConfigException} if the property is malformed. */
  static Set<EntryId> of(GroupId group) {
    Set<EntryId> skipped = parse(group, System.getProperty(PROPERTY, ""));
    if (!skipped.isEmpty()) {
      log.warn(
          "{}: the commands {} will not be applied, because {} lists them. All replicas must have the same setting",
          group,
          skipped,
          PROPERTY);
    }
    return skipped;
  }

  static Set<EntryId> parse(GroupId group, String value) {
    Set<EntryId> skipped = new TreeSet<>();
    if (value.isBlank()) {
      return skipped;
    }
    for (String entry : value.split(",", -1)) {
      Matcher parts = ENTRY.matcher(entry.strip());
      if (!parts.matches()) {
        throw new InvalidConfigException(
            PROPERTY + " must be a list like g0/12@t3,g7/40@t5, but contains \"" + entry + '"');
      }
      if (Long.parseLong(parts.group(1)) == group.value()) {
        skipped.add(new EntryId(Long.parseLong(parts.group(3)), Long.parseLong(parts.group(2))));
      }
    }
    return skipped;
  }
}
