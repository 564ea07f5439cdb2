package io.balsa.kv.health;

import io.balsa.kv.proto.admin.MemberDetails;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/** Judges the leadership and the members' progress, and counts the failures that the cluster tolerates. */
record QuorumRules(Views views, Findings findings) {
  /** The tolerated time without a leader, in election timeouts. An election or a leadership transfer ends within this time. */
  private static final int LEADERLESS_TIMEOUTS_MAX = 2;

  private static final long LAG_ENTRIES_MAX = 10_000;
  private static final Duration STALL_MAX = Duration.ofSeconds(10);
  private static final Duration ELECTION_WINDOW = Duration.ofMinutes(10);
  private static final int ELECTIONS_MAX = 5;

  void check() {
    if (leader().isEmpty()) {
      checkElection();
    } else {
      checkStalledMajority();
    }
    for (View member : views.answering()) {
      checkProgress(member);
      long since = member.observed().getUnixMs() - ELECTION_WINDOW.toMillis();
      long elections =
          member.details().getElectionsList().stream()
              .filter(won -> won.getUnixMs() > since)
              .count();
      if (member.details().hasObservations() && elections > ELECTIONS_MAX) {
        findings.add(
            Cause.LEADER_UNSTABLE,
            List.of(),
            "%s has seen %s elections in %s minutes."
                .formatted(member.name(), elections, ELECTION_WINDOW.toMinutes()));
      }
    }
  }

  /**
   * Returns the reported leader, unless it or its majority is known to have stopped. Members still name a leader for a moment
   * after that.
   */
  private Optional<View> leader() {
    return views
        .leader()
        .filter(leader -> mayRun(leader) && views.voters(this::mayRun) >= views.majority());
  }

  private boolean mayRun(View member) {
    return !findings.blames(member, Cause.MEMBER_DOWN);
  }

  /** Whether the voters that don't answer could have a leader among themselves. */
  private boolean mayHaveHiddenLeader() {
    return views.voters(voter -> !voter.answers() && mayRun(voter)) >= views.majority();
  }

  private void checkElection() {
    int answering = views.voters(View::answers);
    if (answering >= views.majority()) {
      for (View member : views.where(QuorumRules::missesLeader)) {
        findings
            .add(
                Cause.NO_LEADER,
                List.of(),
                "%s has had no leader for %s."
                    .formatted(member.name(), Words.time(member.details().getLeaderlessMs())))
            .critical();
      }
    } else if (views.answering().stream()
            .noneMatch(self ->
                findings.blames(self, Cause.MEMBER_ISOLATED, Cause.PEER_TLS, Cause.PEER_REJECTED))
        || views.answering().size() > 1) {
      findings
          .add(
              Cause.QUORUM_LOST,
              views.where(member -> member.isVoter() && !member.answers()),
              "%s voters are needed, and this member reaches %s.%s"
                  .formatted(
                      views.majority(),
                      answering,
                      mayHaveHiddenLeader()
                          ? " The others may still work together: ask one of them."
                          : ""))
          .critical();
    }
  }

  static boolean isStalled(View member) {
    return member.details().getStalledMs() > STALL_MAX.toMillis();
  }

  /**
   * Adds a critical finding if stalled voters leave no majority that makes progress. The leader remains in that case, because
   * they still answer heartbeats, although they serve no clients.
   */
  private void checkStalledMajority() {
    List<View> stalled = views.where(member -> member.isVoter() && isStalled(member));
    if (!stalled.isEmpty()
        && !findings.has(Cause.DISK_FULL)
        && views.voters(voter -> voter.answers() && !isStalled(voter)) < views.majority()) {
      findings
          .add(Cause.MEMBER_LAGS, stalled, "No majority of the voters makes progress.")
          .critical();
    }
  }

  private static boolean missesLeader(View member) {
    return member.details().getLeaderlessMs()
        > LEADERLESS_TIMEOUTS_MAX * member.electionTimeoutMillis();
  }

  private void checkProgress(View member) {
    if (findings.has(Cause.QUORUM_LOST)
        || findings.blames(
            member,
            Cause.PEER_PORT_CLOSED,
            Cause.MEMBER_ISOLATED,
            Cause.PEER_TLS,
            Cause.PEER_REJECTED,
            Cause.DISK_FULL)) {
      return;
    }
    MemberDetails details = member.details();
    if (!details.getProblem().isEmpty()) {
      findings.add(
          details.getIsStarting() ? Cause.MEMBER_STARTING : Cause.MEMBER_LAGS,
          member,
          details.getProblem());
    } else if (member.status().getPendingVoter()) {
      findings.add(Cause.MEMBER_STARTING, member, "it votes only once it has caught up");
    } else if (leader().isPresent() && missesLeader(member)) {
      findings.add(
          Cause.MEMBER_LAGS,
          member,
          "it hasn't heard from the leader for " + Words.time(details.getLeaderlessMs()));
    } else if (isStalled(member) && !findings.blames(member, Cause.DISK_SLOW)) {
      findings.add(
          Cause.MEMBER_LAGS,
          member,
          "its log or its state has made no progress for " + Words.time(details.getStalledMs()));
    } else if (member.status().getBehind() > LAG_ENTRIES_MAX + recentWrites()) {
      findings.add(
          Cause.MEMBER_LAGS, member, "it is " + member.status().getBehind() + " entries behind");
    }
  }

  /**
   * Returns the number of recent writes on all members. A healthy member may seem to lag by this much, because the members report
   * at different times.
   */
  private long recentWrites() {
    return views.members().stream()
        .mapToLong(member -> member.details().getWrites().getCount())
        .sum();
  }

  /** Whether the cluster could rely on the member if another one failed. */
  private boolean works(View member) {
    return member.answers()
        && member.details().getProblem().isEmpty()
        && !missesLeader(member)
        && !isStalled(member)
        && !StorageRules.isStuck(member)
        && !findings.blames(member, Cause.DISK_FULL, Cause.PEER_PORT_CLOSED, Cause.MEMBER_LAGS);
  }

  /**
   * Returns how many more voters may fail. This is a lower bound: it counts only working voters that are all connected to each
   * other.
   */
  OptionalInt toleratedFailures() {
    int spare = views.voters(this::works) - views.majority();
    if (leader().isEmpty() || spare < 0 || findings.has(Cause.QUOTA_EXCEEDED, Cause.DATA_DIFFERS)) {
      return OptionalInt.empty();
    }
    List<PeerLink> broken =
        new ArrayList<>(
            views.linksWhere(link ->
                link.isDown()
                    && Stream.of(link.from(), link.to())
                        .allMatch(end -> end.isVoter() && works(end))));
    for (; spare > 0 && !broken.isEmpty(); spare--) {
      View dropped = views.suspects(broken).get(0);
      broken.removeIf(link -> link.touches(dropped));
    }
    return OptionalInt.of(spare);
  }

  String summary() {
    int voters = views.where(View::isVoter).size();
    if (leader().isEmpty()) {
      return "%s; %s of %s voters answer"
          .formatted(
              mayHaveHiddenLeader() ? "the leader is unknown" : "no leader",
              views.voters(View::answers),
              voters);
    }
    String working =
        "%s leads; %s of %s voters work"
            .formatted(leader().orElseThrow().name(), views.voters(this::works), voters);
    OptionalInt spare = toleratedFailures();
    return spare.isEmpty()
        ? working
        : working + "; " + (spare.getAsInt() == 0 ? "no" : spare.getAsInt()) + " more may fail";
  }
}
