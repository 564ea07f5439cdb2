package io.balsa.kv.health;

import io.balsa.kv.proto.admin.Link;
import io.balsa.kv.proto.admin.PeerObservation;
import io.balsa.kv.proto.admin.PeerObservation.Failure;
import java.util.Locale;

/** The connection that one member opens to another, as the first one sees it. */
record PeerLink(View from, View to, PeerObservation seen) {
  private static final double ROUND_TRIP_PER_ELECTION_TIMEOUT_MAX = 0.15;

  private static final double RETRANSMITTED_SHARE_MAX = 0.04;

  static PeerLink between(View from, View to) {
    return new PeerLink(
        from,
        to,
        from.observed().getPeersList().stream()
            .filter(peer -> peer.getId() == to.id())
            .findFirst()
            .orElse(PeerObservation.getDefaultInstance()));
  }

  boolean isUp() {
    return seen.getOutbound();
  }

  /** Returns whether connecting has failed. Until the first attempt has ended, a link is neither up nor down. */
  boolean isDown() {
    return !isUp() && seen.getFailure() != Failure.NONE;
  }

  /** Returns whether the connection was lost, and the first attempt to reopen it hasn't ended yet. */
  boolean isReconnecting() {
    return !isUp() && !isDown() && !seen.getError().isEmpty();
  }

  boolean failsWith(Failure failure) {
    return isDown() && seen.getFailure() == failure;
  }

  /**
   * Returns whether a round trip takes more than 15 % of the election timeout. The advised maximum is 10 %; the margin avoids findings for
   * clusters that are set to exactly that.
   */
  boolean isSlow() {
    return isUp()
        && seen.getRoundTripMs()
            > ROUND_TRIP_PER_ELECTION_TIMEOUT_MAX * from.electionTimeoutMillis();
  }

  boolean isLossy() {
    return isUp() && seen.getRetransmitted() >= RETRANSMITTED_SHARE_MAX;
  }

  boolean touches(View member) {
    return from.id() == member.id() || to.id() == member.id();
  }

  String describeFailure() {
    return "%s can't connect to %s at %s: %s."
        .formatted(
            from.name(),
            to.name(),
            String.join(",", to.status().getMember().getPeerURLsList()),
            error());
  }

  private String error() {
    return seen.getError().isEmpty()
        ? seen.getFailure().name().toLowerCase(Locale.ROOT)
        : seen.getError();
  }

  Link toLink() {
    Link.Builder link = Link.newBuilder().setFrom(from.id()).setTo(to.id());
    if (isDown()) {
      link.setState(Link.State.DOWN).setError(error());
    } else if (isUp()) {
      link.setState(isSlow() || isLossy() ? Link.State.SLOW : Link.State.UP);
      if (seen.hasRoundTripMs()) {
        link.setRoundTripMs(seen.getRoundTripMs());
      }
    }
    return link.build();
  }
}
