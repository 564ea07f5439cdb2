package io.balsa.kv.health;

import io.balsa.kv.proto.admin.PeerObservation.Failure;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Explains why members haven't reported their status, and why connections have failed. Each member without a status leads to a
 * finding.
 */
record ReachabilityRules(Views views, Findings findings) {
  /** Running members get this time to reconnect, for example after a restart. */
  private static final long RECONNECT_MILLIS = 5_000;

  void check() {
    if (checkIsolation()) {
      return;
    }
    for (View member : views.members()) {
      List<PeerLink> incoming =
          views.linksWhere(link -> link.to().id() == member.id() && link.from().answers());
      if (member.answers()) {
        checkRunning(member, incoming);
      } else {
        checkMissing(member, incoming);
      }
    }
  }

  /**
   * If only one member has answered, and all its connections fail in the same way, blames that member and returns true. One fault
   * there is likelier than a fault at each other member.
   */
  private boolean checkIsolation() {
    List<View> self = views.answering();
    List<PeerLink> outgoing =
        views.linksWhere(link -> link.from().answers() && link.to().hasName());
    if (self.size() != 1 || outgoing.size() < 2) {
      return false;
    }
    Cause cause;
    if (outgoing.stream().allMatch(link -> link.failsWith(Failure.TLS))) {
      cause = Cause.PEER_TLS;
    } else if (outgoing.stream().allMatch(link -> link.failsWith(Failure.REJECTED))) {
      cause = Cause.PEER_REJECTED;
    } else if (outgoing.stream()
        .allMatch(link -> link.failsWith(Failure.TIMEOUT) && !link.seen().getInbound())) {
      cause = Cause.MEMBER_ISOLATED;
    } else {
      return false;
    }
    outgoing.forEach(link -> findings.add(cause, self, link.describeFailure()).critical());
    return true;
  }

  private void checkRunning(View member, List<PeerLink> incoming) {
    List<PeerLink> failed =
        incoming.stream()
            .filter(link ->
                link.isDown()
                    && Math.min(link.seen().getOutboundAgeMs(), member.uptimeMillis())
                        >= RECONNECT_MILLIS)
            .toList();
    boolean isClosed = incoming.stream().noneMatch(PeerLink::isUp);
    for (PeerLink link : failed) {
      Cause cause =
          misconfiguration(link).orElse(isClosed ? Cause.PEER_PORT_CLOSED : Cause.LINK_DOWN);
      findings.add(
          cause,
          cause == Cause.LINK_DOWN ? List.of(link.from(), member) : List.of(member),
          link.describeFailure());
    }
  }

  private void checkMissing(View member, List<PeerLink> incoming) {
    List<PeerLink> failed = incoming.stream().filter(PeerLink::isDown).toList();
    // A lost connection doesn't show that the machine is unreachable, because members also close
    // their connections to a paused process. Only the attempt to reopen it tells the two apart.
    boolean wasReached = incoming.stream().anyMatch(link -> link.isUp() || link.isReconnecting());
    Cause cause =
        failed.stream()
            .map(link -> misconfiguration(link).orElseGet(() -> absence(link)))
            .min(Comparator.naturalOrder())
            .orElse(wasReached ? Cause.MEMBER_HUNG : Cause.MEMBER_UNREACHABLE);
    if (!member.hasName() && (cause == Cause.MEMBER_DOWN || cause == Cause.MEMBER_UNREACHABLE)) {
      cause = Cause.MEMBER_NOT_STARTED;
    }
    for (PeerLink link : failed) {
      findings.add(cause, List.of(member), link.describeFailure());
    }
    if (failed.isEmpty()) {
      findings.add(cause, member, member.status().getError());
    } else if (cause == Cause.PEER_PORT_CLOSED) {
      findings.add(cause, member, "it runs, because the connections that it opens work");
    }
  }

  private static Optional<Cause> misconfiguration(PeerLink link) {
    return switch (link.seen().getFailure()) {
      case TLS -> Optional.of(Cause.PEER_TLS);
      case REJECTED -> Optional.of(Cause.PEER_REJECTED);
      case UNRESOLVED -> Optional.of(Cause.PEER_UNRESOLVED);
      default -> Optional.empty();
    };
  }

  private static Cause absence(PeerLink link) {
    if (link.failsWith(Failure.SILENT)) {
      return Cause.MEMBER_HUNG;
    } else if (link.seen().getInbound()) {
      return Cause.PEER_PORT_CLOSED;
    }
    return link.failsWith(Failure.REFUSED) ? Cause.MEMBER_DOWN : Cause.MEMBER_UNREACHABLE;
  }
}
