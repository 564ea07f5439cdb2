package io.balsa.kv.health;

import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.admin.Activity;
import io.balsa.kv.proto.admin.VolumeObservation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Judges the space and the speed of the disks, the quota, and the alarms. */
record StorageRules(Views views, Findings findings) {
  private static final double QUOTA_MAX = 0.8;

  /** The headroom that a store without a quota should have. */
  private static final long HEADROOM_BYTES = 512 << 20;

  /**
   * The median flush time above which a disk counts as slow. It equals 50 sequential writes a second, the least that etcd's
   * hardware guide recommends.
   */
  private static final double MEDIAN_FLUSH_MILLIS_MAX = 20;

  /** Slow flushes must add up to this time, so that a single one on an idle member is no finding. */
  private static final double SLOW_FLUSHES_MILLIS_MIN = 2_000;

  private static final long WAIT_MILLIS_MAX = 3_000;

  void check() {
    if (views.hasAlarm(AlarmType.CORRUPT)) {
      findings
          .add(
              Cause.DATA_DIFFERS,
              List.of(),
              "The alarm CORRUPT is active. No majority agrees on the data, unless an operator has raised the alarm to block writes.")
          .critical();
    }
    checkQuota();
    for (View member : views.answering()) {
      checkSpace(member);
      if (!findings.blames(member, Cause.DISK_FULL, Cause.CPU_THROTTLED)) {
        checkSpeed(member);
      }
    }
  }

  private void checkQuota() {
    boolean hasAlarm = views.hasAlarm(AlarmType.NOSPACE);
    if (hasAlarm) {
      findings.add(Cause.QUOTA_EXCEEDED, List.of(), "The alarm NOSPACE is active.").critical();
    }
    for (View member : views.answering()) {
      long quota = member.details().getDbSizeQuota();
      long used = member.details().getDbSizeInUse();
      if (quota > 0 && used > QUOTA_MAX * quota) {
        findings.add(
            hasAlarm ? Cause.QUOTA_EXCEEDED : Cause.QUOTA_ALMOST_REACHED,
            List.of(),
            "On %s, the keys and their history use %s of %s."
                .formatted(member.name(), Words.size(used), Words.size(quota)));
      }
    }
  }

  private void checkSpace(View member) {
    long quota = member.details().getDbSizeQuota();
    // The state and the log usually share a volume, which is then listed once.
    Set<List<Long>> listed = new HashSet<>();
    for (VolumeObservation volume : member.observed().getVolumesList()) {
      long wanted = Math.min(quota > 0 ? quota / 4 : HEADROOM_BYTES, volume.getTotalBytes() / 4);
      if (volume.getHeadroomBytes() < wanted
          && listed.add(List.of(volume.getTotalBytes(), volume.getFreeBytes() >> 20))) {
        findings.add(
            isFull(member) ? Cause.DISK_FULL : Cause.DISK_ALMOST_FULL,
            member,
            "%s has %s of %s free, and should have %s more"
                .formatted(
                    volume.getPath().isEmpty() ? "its volume" : volume.getPath(),
                    Words.size(volume.getFreeBytes()),
                    Words.size(volume.getTotalBytes()),
                    Words.size(wanted - volume.getHeadroomBytes())));
      }
    }
    if (isFull(member)) {
      boolean stopsPuts = !canMajorityStore();
      findings
          .add(
              Cause.DISK_FULL,
              List.of(member),
              stopsPuts
                  ? "Puts fail until a majority works and has room."
                  : "Writes continue, because a majority has room.")
          .criticalIf(stopsPuts);
    }
  }

  private static boolean isFull(View member) {
    return member.details().getIsDiskFull()
        || member.observed().getVolumesList().stream()
            .anyMatch(volume -> volume.getHeadroomBytes() < 0);
  }

  private void checkSpeed(View member) {
    Activity flushes = member.details().getLogFlushes();
    double median = flushes.getMedianMs();
    if (isStuck(member)) {
      findings
          .add(
              Cause.DISK_SLOW,
              member,
              "a flush of the log has been waiting for "
                  + Words.time(member.observed().getPendingFlushMs()))
          .criticalIf(!canMajorityStore());
    } else if (median > MEDIAN_FLUSH_MILLIS_MAX
        && median * flushes.getCount() >= SLOW_FLUSHES_MILLIS_MIN) {
      findings.add(
          Cause.DISK_SLOW,
          member,
          "the median flush of the log takes %s, and should take less than 10 ms"
              .formatted(Words.time(median)));
    } else if (flushes.getMaxMs() > WAIT_MILLIS_MAX) {
      // Also check the maximum, because hung flushes are too few to affect the median.
      findings.add(
          Cause.DISK_SLOW,
          member,
          "a recent flush of the log took " + Words.time(flushes.getMaxMs()));
    }
  }

  private boolean canMajorityStore() {
    return views.voters(voter ->
        voter.answers() && !isFull(voter) && !isStuck(voter) && !QuorumRules.isStalled(voter))
        >= views.majority();
  }

  /** Returns how long a write may have to wait for one flush of this member. */
  static double flushMillis(View member) {
    Activity flushes = member.details().getLogFlushes();
    double longest = Math.max(flushes.getMaxMs(), member.observed().getPendingFlushMs());
    return longest > WAIT_MILLIS_MAX ? longest : flushes.getMedianMs();
  }

  static boolean isStuck(View member) {
    return member.observed().getPendingFlushMs() > WAIT_MILLIS_MAX;
  }
}
