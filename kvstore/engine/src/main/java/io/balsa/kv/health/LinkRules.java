package io.balsa.kv.health;

import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** Judges what members measure on working connections: round trips, losses and clocks. */
record LinkRules(Views views, Findings findings) {
  private static final long CLOCK_OFFSET_MILLIS_MAX = 1_000;

  void check() {
    report(
        Cause.LINK_SLOW,
        link -> link.isSlow() && isNetworkToBlame(link),
        link ->
            "A round trip from %s to %s takes %s."
                .formatted(
                    link.from().name(),
                    link.to().name(),
                    Words.time(link.seen().getRoundTripMs())));
    report(
        Cause.LINK_LOSSY,
        link -> link.isLossy() && isNetworkToBlame(link),
        link ->
            "%s repeats %s of its packets to %s."
                .formatted(
                    link.from().name(),
                    Words.percent(link.seen().getRetransmitted()),
                    link.to().name()));
    report(
        Cause.CLOCK_SKEW,
        link -> link.isUp() && Math.abs(link.seen().getClockOffsetMs()) > CLOCK_OFFSET_MILLIS_MAX,
        LinkRules::describeClocks);
  }

  /** Returns false if either end of the link is throttled in its CPU time, because such a process answers late on any network. */
  private boolean isNetworkToBlame(PeerLink link) {
    return !findings.blames(link.from(), Cause.CPU_THROTTLED)
        && !findings.blames(link.to(), Cause.CPU_THROTTLED);
  }

  private static String describeClocks(PeerLink link) {
    long offset = link.seen().getClockOffsetMs();
    return "%s is %s ahead of %s."
        .formatted(
            (offset > 0 ? link.to() : link.from()).name(),
            Words.time(Math.abs(offset)),
            (offset > 0 ? link.from() : link.to()).name());
  }

  private void report(
      Cause cause, Predicate<PeerLink> isFaulty, Function<PeerLink, String> detail) {
    List<PeerLink> faulty = views.linksWhere(isFaulty);
    List<View> suspects = views.suspects(faulty);
    faulty.forEach(link -> findings.add(cause, suspects, detail.apply(link)));
  }
}
