package io.balsa.kv.health;

import io.balsa.kv.proto.admin.BackupStatus;
import java.time.Duration;
import java.util.List;

/** Judges the continuous archive, and the lag and the promotion of a standby cluster. */
record BackupRules(Views views, Findings findings) {
  private static final Duration LAG_MAX = Duration.ofMinutes(1);
  private static final Duration STANDBY_LAG_MAX = Duration.ofMinutes(2);

  void check() {
    for (View member : views.where(one -> !one.details().getBackup().getError().isEmpty())) {
      findings.add(Cause.BACKUP_FAILING, member, member.details().getBackup().getError());
    }
    if (!findings.has(Cause.BACKUP_FAILING)) {
      views.answering().forEach(member -> checkLag(member, member.details().getBackup()));
    }
    long held = views.leader().map(leader -> leader.details().getHeldLeases()).orElse(0L);
    if (held > 0) {
      findings.add(Cause.LEASES_HELD, List.of(), "Overdue leases: " + held + ".");
    }
    long standbyLag = views.leader().map(leader -> leader.details().getStandbyLagMs()).orElse(0L);
    if (views.leader().filter(leader -> leader.details().getStandbyNeverCaughtUp()).isPresent()) {
      findings
          .add(Cause.STANDBY_LAGS, List.of(), "It has never had all changes of its source.")
          .remedy("Start `balsactl standby follow`. If it runs, its output shows the progress.");
    } else if (standbyLag > STANDBY_LAG_MAX.toMillis()) {
      findings.add(
          Cause.STANDBY_LAGS,
          List.of(),
          "It last had all changes of its source " + Words.time(standbyLag) + " ago.");
    }
  }

  private void checkLag(View member, BackupStatus backup) {
    if (backup.getLagMs() > LAG_MAX.toMillis()) {
      findings.add(
          Cause.BACKUP_LAGS,
          member,
          "writes have been waiting for the archive for " + Words.time(backup.getLagMs()));
    }
  }
}
