package io.balsa.raft.testkit.fleet;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.Restore;
import io.balsa.raft.server.problem.AdminException;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Restores the group "x" of a ready cluster, often from an archive that lags or is damaged, and compares what it serves afterwards with
 * the commands that were acknowledged. During the faults, no client knows exactly what a moment contains.
 */
record Restores(Fleet fleet, Client operator) {
  private static final String GROUP = "x";

  /** Runs the scenario. It may leave the archive damaged, so it must be the last step of a run. Blocks. */
  void check() {
    MemoryObjects objects = operator.site.objects(GROUP);
    var _ = write();
    fleet.world.sleep(fleet.someNanos() / 4);
    objects.refusesUploads = fleet.oneIn(3);
    Chain atMoment = write();
    boolean isPartial = fleet.oneIn(2);
    fleet.world.sleep(10 * World.MILLI);
    Instant moment =
        isPartial ? Instant.ofEpochMilli(operator.process.currentTimeMillis()) : Instant.MAX;
    fleet.world.sleep(10 * World.MILLI);
    Chain latest = isPartial && fleet.oneIn(2) ? write() : atMoment;
    if (fleet.oneIn(2)) {
      fleet.world.sleep(2 * World.SECOND);
      objects.damageRecentData(fleet.random);
    }

    AtomicBoolean isComplete = new AtomicBoolean();
    boolean deletesFirst = fleet.oneIn(3) && isAdvisedToDelete(moment);
    Restore plain = Restore.to(moment);
    boolean acceptsLoss = fleet.oneIn(4);
    Restore restore = acceptsLoss ? plain.acceptingLoss() : plain;
    if (deletesFirst) {
      operator.site.groups.delete(operator, GROUP);
    }
    Optional<AdminException> failure =
        operator.attempt(
            "overwrite x",
            admin -> isComplete.set(admin.restoreGroup(GROUP, restore.replacing()).isComplete()));
    objects.refusesUploads = false;

    if (failure.isEmpty()) {
      fleet.world.reached(isComplete.get() ? "RESTORE_COMPLETE" : "RESTORE_ADMITS_LOSS");
      Chain served = read("RestoreIsExact");
      fleet.check(
          isComplete.get() ? served.hash == atMoment.hash : atMoment.startsWith(served),
          "RestoreIsExact",
          () -> "the restored group has " + served + ", but the moment had " + atMoment);
    } else {
      Chain ifRestored = acceptsLoss ? Chain.EMPTY : atMoment;
      checkAfterFailure(deletesFirst, Client.isUnknown(failure) ? ifRestored : latest);
    }
  }

  private boolean isAdvisedToDelete(Instant moment) {
    return operator.attempt("restore x", admin -> admin.restoreGroup(GROUP, moment)).stream()
        .flatMap(refusal -> refusal.problems().stream())
        .anyMatch(problem -> problem.cause() == Cause.GROUP_EXISTS);
  }

  /** Lets the retention pass, as for an operator who returns late, and then expects the former group. */
  private void checkAfterFailure(boolean wasDeleted, Chain least) {
    fleet.world.reached("RESTORE_FAILED");
    fleet.world.sleep(Math.min(3 * fleet.retention.toNanos(), 15 * World.SECOND));
    if (wasDeleted) {
      operator.site.groups.undelete(operator, GROUP);
    }
    Chain served = read("FailedRestoreKeepsGroup");
    fleet.check(
        served.startsWith(least),
        "FailedRestoreKeepsGroup",
        () -> "after a failed restore, the group has " + served + " instead of " + least);
  }

  /** Proposes a command, and returns the group's state afterwards. */
  private Chain write() {
    Command command = fleet.histories.newCommand(operator.raft, operator.site, GROUP, 1);
    fleet.world.join(operator.raft.group(GROUP).propose(command.encode()).handle((_, _) -> true));
    return read("Serves");
  }

  private Chain read(String property) {
    var query =
        operator.raft.group(GROUP).query(ReadMode.LINEARIZABLE, Bytes.EMPTY, Duration.ofMinutes(1));
    Optional<Bytes> state =
        fleet.world.join(query.handle((result, _) -> Optional.ofNullable(result)));
    fleet.check(state.isPresent(), property, () -> GROUP + " doesn't serve:\n" + operator.status());
    return state.map(found -> fleet.chain(found.getLong(0))).orElse(Chain.EMPTY);
  }
}
