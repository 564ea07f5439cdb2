package io.balsa.kv.backup;

import io.balsa.kv.lease.LeaseHold;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.FirstRevision;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.raft.model.Membership;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins the history of a restored cluster: jumps to the {@link FirstRevision}, and compacts all earlier ones. The jump is a command in
 * the log, so members that were restored separately agree on it. Each member proposes it, and the first proposal wins. Thread-safe.
 */
public final class HistoryStart {
  private static final Logger log = LoggerFactory.getLogger(HistoryStart.class);
  private static final Duration RETRY = Duration.ofMillis(100);

  /** How long a member whose clock can't be right leaves the jump to the others. */
  private static final Duration WRONG_CLOCK_PAUSE = Duration.ofSeconds(5);

  private final MemberContext member;
  private volatile boolean hasPaused;
  private volatile Optional<PendingHistory> found;

  public HistoryStart(MemberContext member) {
    this.member = member;
    this.found = pending(); // Another member may jump before this one has caught up.
  }

  /** Returns the mark that this process has found, even if the history has begun since. */
  Optional<PendingHistory> found() {
    return found;
  }

  /** Call it when the member has caught up. Completes when it may serve: at once, unless the state has a {@link PendingHistory}. */
  public CompletableFuture<Void> begin() {
    Optional<PendingHistory> pending = pending();
    if (pending.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    found = pending;
    if (lacksMembers(pending.get())) {
      log.info(
          "the restored cluster serves when {} of its members have started. Run the restore's 'balsactl restore --join' on the others",
          pending.get().awaitedMembers());
    }
    CompletableFuture<Void> mayServe = new CompletableFuture<>();
    attempt(mayServe);
    return mayServe;
  }

  private Optional<PendingHistory> pending() {
    return member.state().alarms().isStandby()
        ? member.state().standby().flatMap(PendingHistory::of)
        : Optional.empty();
  }

  private void attempt(CompletableFuture<Void> mayServe) {
    Optional<PendingHistory> pending = pending();
    Runnable retry = () -> member.timers().schedule(RETRY, () -> attempt(mayServe));
    if (pending.isEmpty()) {
      mayServe.complete(null);
    } else if (lacksMembers(pending.get())) {
      retry.run();
    } else if (isCorrupt()) {
      // The alarm blocks the jump like all writes, and only a member that serves can disarm it.
      mayServe.complete(null);
      retry.run();
    } else if (!hasPaused && !FirstRevision.isPlausible(member.runtime().currentTimeMillis())) {
      hasPaused = true;
      log.warn(
          "this machine's clock is wrong: it shows a time before {}", FirstRevision.EARLIEST_TIME);
      member.timers().schedule(WRONG_CLOCK_PAUSE, () -> attempt(mayServe));
    } else {
      var _ =
          jump(pending.get())
              .whenComplete((done, failure) -> {
                if (failure == null) {
                  mayServe.complete(null);
                } else {
                  retry.run();
                }
              });
    }
  }

  private boolean lacksMembers(PendingHistory pending) {
    Membership members = member.node().status().committedMembership();
    return new MemberList(members).members().stream().filter(MemberList::isStarted).count()
        < pending.awaitedMembers();
  }

  private boolean isCorrupt() {
    return member.state().alarms().active().stream()
        .anyMatch(alarm -> alarm.type() == AlarmType.CORRUPT);
  }

  private CompletableFuture<Void> jump(PendingHistory pending) {
    long restored = member.state().events().currentRevision();
    long first =
        FirstRevision.ofNewHistory(
            Math.max(restored, pending.highestRevision()), member.runtime().currentTimeMillis());
    // A restored hold would hold all leases, and nothing would attend it.
    FollowedChanges.Builder jump =
        FollowedChanges.newBuilder()
            .setPromoteBump(first - restored)
            .addRevokedLeases(LeaseHold.ID);
    return member
        .router()
        .propose(commandOfRoot().setFollowedChanges(jump))
        .thenAccept(result ->
            log.info(
                "the restored cluster begins at revision {}; the restored data ends at {}",
                CommandResults.of(result, CommandDone.class).getHeader().getRevision(),
                restored));
  }

  /** Returns a command with the rights of the operator who restored the files. Authentication can't be on without the user root. */
  KvCommand.Builder commandOfRoot() {
    AuthState auth = member.state().auth();
    KvCommand.Builder command = KvCommand.newBuilder();
    return auth.enabled()
        ? command.setCaller(Caller.newBuilder().setUser("root").setAuthRevision(auth.revision()))
        : command;
  }
}
