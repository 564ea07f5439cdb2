package io.balsa.raft.driver;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.NodeNames;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Logs the events of one group that operators need to know: one line for each new leader, each added or
 * removed member, and each change of this node's participation. Used on the event loop, except for {@link #expectRemoval}.
 */
final class StatusLog {

  /** The time without a leader after which this is logged. A healthy group elects a leader within a few election timeouts. */
  private static final long LEADERLESS_SECONDS_MAX = 10;

  private final NodeLog log;
  private final String name;
  private final NodeId self;

  /** Whether the application has requested the removal of this node, or has a handler for the removal. */
  private volatile boolean expectsRemoval;

  /** The last leader that was logged. Empty after its loss was logged. */
  private Optional<NodeId> leader = Optional.empty();

  private long leaderTerm;
  private long leaderSeenNanos;
  private boolean isLeaderlessReported;

  StatusLog(String name, NodeNames names, CoreStatus first, long nowNanos) {
    this.log = names.log(StatusLog.class);
    this.name = name;
    this.self = first.self();
    this.leaderSeenNanos = nowNanos;
    if (isJoining(first)) {
      log.info("{}: this node has no data; waiting for a leader that lists it as a member", name);
    }
    logMissingVoters(first);
  }

  /** Whether this node has no data, and isn't one of its own initial voters, so that a member must add it. */
  private static boolean isJoining(CoreStatus status) {
    boolean isMember = status.membership().membership().contains(status.self());
    return !isMember && status.participation() == Participation.BLANK;
  }

  void expectRemoval() {
    expectsRemoval = true;
  }

  /** Logs the changes between two statuses. Called in each iteration of the event loop, also if nothing has changed. */
  void update(CoreStatus last, CoreStatus next, long nowNanos) {
    if (last.participation() != next.participation() && !isJoining(next)) {
      logParticipation(next);
    } else if (!last.missingVoters().equals(next.missingVoters())) {
      logMissingVoters(next);
    }
    if (!last.membership().id().equals(next.membership().id())) {
      logMembers(last.membership().membership(), next.membership().membership());
    }
    // Also counts the leader in the previous status. An idle (quiescent) group updates no status,
    // so it had that leader until now, however old the status is.
    boolean hadLeader = last.leader().isPresent() || next.leader().isPresent();
    if (hadLeader || next.participation() != Participation.MEMBER) {
      leaderSeenNanos = nowNanos;
      isLeaderlessReported = false;
    }
    if (next.leader().isPresent()) {
      if (leader.isEmpty() || leaderTerm != next.term()) {
        logLeader(next, next.leader().get());
      }
    } else if (leader.isPresent() && next.role() == Role.PRE_CANDIDATE) {
      log.info(
          "{}: no contact with {}; asking the other voters for an election",
          name,
          leader.get().equals(self) ? "a majority of the voters" : "the leader " + leader.get());
      leader = Optional.empty();
    } else if (!isLeaderlessReported
        && nowNanos - leaderSeenNanos > TimeUnit.SECONDS.toNanos(LEADERLESS_SECONDS_MAX)) {
      isLeaderlessReported = true;
      log.warn(
          "{}: no leader for {} s, so the group can't accept commands. Check that a majority of the"
              + " voters {} is running, and that they can reach each other. If their machines are"
              + " overloaded, increase the election timeout",
          name,
          LEADERLESS_SECONDS_MAX,
          next.membership().membership().voters());
    }
  }

  private void logMembers(Membership before, Membership now) {
    if (before.members().isEmpty()) {
      return; // this node is new, and learns of the members
    }
    for (NodeId member : now.members()) {
      if (!before.contains(member)) {
        log.info("{}: {} was added to the group", name, member);
      } else if (now.isVoter(member) && !before.isVoter(member)) {
        log.info("{}: {} is now a voter", name, member);
      } else if (now.promotable().contains(member) && before.voters().contains(member)) {
        log.warn(
            "{}: the voter {} runs without its data, and counts as failed until it has received it again",
            name,
            member);
      }
    }
    for (NodeId member : before.members()) {
      if (!now.contains(member) && !member.equals(self)) {
        log.info("{}: {} was removed from the group", name, member);
      }
    }
  }

  private void logLeader(CoreStatus next, NodeId newLeader) {
    leader = next.leader();
    leaderTerm = next.term();
    if (next.role() == Role.LEADER) {
      log.info("{}: this node is now the leader, in term {}", name, next.term());
    } else {
      log.info("{}: {} is now the leader, in term {}", name, newLeader, next.term());
    }
  }

  private void logParticipation(CoreStatus next) {
    switch (next.participation()) {
      case MEMBER -> log.info("{}: this node now participates in the group", name);
      case BLANK -> log.info("{}: this node has no data; waiting for a leader", name);
      case REMOVED -> {
        if (expectsRemoval) {
          log.info("{}: this node is no longer a member of the group", name);
        } else {
          log.warn(
              "{}: this node was removed from the group, and rejects all requests except local"
                  + " reads. Stop it, or add it to the group again",
              name);
        }
      }
    }
  }

  private void logMissingVoters(CoreStatus next) {
    if (!next.missingVoters().isEmpty()) {
      log.info("{}: waiting for the hosts {} to bootstrap the cluster", name, next.missingVoters());
    }
  }
}
