package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.testkit.world.World;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that no host deletes the last copy of a committed command. It compares the {@link Holdings} of the disks before and after each
 * harm that the operator does to a directory, so all that vanishes in between was deleted by a host.
 */
final class LastCopies implements Checker {
  private final Fleet fleet;
  private final Set<Command> expected = new TreeSet<>(Comparator.comparingLong(Command::number));

  /** A log also has commands that never take effect, such as those of an ended session. */
  private final Set<Command> applied = new HashSet<>();

  private boolean isHarming;

  LastCopies(Fleet fleet) {
    this.fleet = fleet;
  }

  @Override
  public void onApply(ChainMachine replica, Chain next, EntryId id) {
    applied.add(next.last);
  }

  @Override
  public void beforeHarm() {
    if (!isHarming) {
      isHarming = true;
      Holdings before = check();
      fleet.world.after(0, () -> afterHarm(before));
    }
  }

  /** Former data that was a spare copy so far may expire: its host can't know that the operator has destroyed the others. */
  private void afterHarm(Holdings before) {
    isHarming = false;
    Holdings after = new Holdings(fleet);
    expected.removeIf(command -> before.live.contains(command) || !after.former.contains(command));
    expect(after);
  }

  /** Checks the disks at the end of a run, and again after the retention if only former data has some command. Blocks. */
  void checkFinally() {
    fleet.world.sleep(1); // until after the last harm
    if (!check().live.containsAll(expected)) {
      fleet.world.reached("LAST_COPY_IN_FORMER_DATA");
      fleet.world.sleep(Math.min(2 * fleet.retention.toNanos(), 10 * World.SECOND));
      var _ = check();
    }
  }

  private Holdings check() {
    Holdings now = new Holdings(fleet);
    expected.removeIf(command -> !now.contains(command) && mayBePurged(command));
    fleet.check(
        expected.stream().allMatch(now::contains),
        "LastCopyStays",
        () ->
            "no disk has "
                + expected.stream().filter(command -> !now.contains(command)).toList()
                + " any more");
    expect(now);
    return now;
  }

  private void expect(Holdings holdings) {
    holdings.committed.stream().filter(applied::contains).forEach(expected::add);
  }

  private boolean mayBePurged(Command command) {
    long latest = fleet.world.now() - fleet.retention.toNanos();
    return fleet.sites.stream()
        .anyMatch(site ->
            site.commands.contains(command.number())
                && site.groups.deletionTimes(command.group()).anyMatch(time -> time <= latest));
  }
}
