package io.balsa.raft.archive;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A timeline's claim to own the archive. Each claim is an object with a unique name, so no race can overwrite one, and the store needs no
 * conditional puts. Its body has the {@linkplain TimelineHead#beat heartbeats} of the other timelines at the time of the claim.
 *
 * @param epoch one more than that of the owner at the time of the claim
 */
record Claim(long epoch, Kind kind, String timeline) {
  static final String PREFIX = "claims/";

  private static final Pattern NAME =
      Pattern.compile(PREFIX + "(\\d{10})-(pending|presumed|ordered)-(" + ObjectNames.ID + ")");

  enum Kind {
    /**
     * The timeline doesn't own the archive yet, and waits to see whether other timelines are still written. A heartbeat of any of
     * them voids the claim.
     */
    PENDING,
    /**
     * The timeline presumes that it owns the archive, because no other timeline is being written. A later heartbeat of another
     * timeline is an ownership conflict.
     */
    PRESUMED,
    /** An operator has made the timeline the archive's owner. Clusters with other timelines stop uploading. */
    ORDERED
  }

  /** Parses the name of a claim's object. Returns empty for a stray file with another name. */
  static Optional<Claim> parse(String name) {
    Matcher match = NAME.matcher(name);
    return match.matches()
        ? Optional.of(
            new Claim(
                Long.parseLong(match.group(1)),
                Kind.valueOf(match.group(2).toUpperCase(Locale.ROOT)),
                match.group(3)))
        : Optional.empty();
  }

  String name() {
    return String.format(
        Locale.ROOT,
        "%s%010d-%s-%s",
        PREFIX,
        epoch,
        kind.name().toLowerCase(Locale.ROOT),
        timeline);
  }

  boolean isPending() {
    return kind == Kind.PENDING;
  }
}
