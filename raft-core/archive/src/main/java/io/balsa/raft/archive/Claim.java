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
     * The timeline isn't the owner yet, and waits for the other timelines to stay silent. A heartbeat of any of them voids the
     * claim.
     */
    PENDING,
    /**
     * The timeline presumes to be the owner, because the other timelines have stayed silent. A heartbeat of any of them contests
     * the claim.
     */
    PRESUMED,
    /** An operator has ordered the takeover. The claim fences the other timelines. */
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
