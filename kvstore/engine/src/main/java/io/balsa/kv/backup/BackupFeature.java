package io.balsa.kv.backup;

import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.proto.command.TimelineStart;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.spi.RaftRuntime.Pool;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives the cluster a timeline, and archives it while this member is the leader. A standby archives nothing. Thread-safe. */
public final class BackupFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(BackupFeature.class);
  private static final Duration WARNING_PAUSE = Duration.ofMinutes(1);
  private static final Duration LAST_UPLOAD_TIMEOUT = Duration.ofSeconds(3);
  private static final String MISSING_URL =
      "this cluster's data has an archive, but its leader has no --balsa-backup-url, so new writes"
          + " have no backup. Set the flag on all members, to the archive's URL or to 'off'";

  private final MemberContext member;
  private final BackupConfig config;
  private volatile @Nullable Archiver archiver;

  /** The latest proposal of a timeline. Confined to the member's lane for timers. */
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);

  public BackupFeature(MemberContext member, BackupConfig config) {
    this.member = member;
    this.config = config;
  }

  @Override
  public void start() {
    config
        .archive()
        .ifPresentOrElse(
            this::archiveTo, () -> member.timers().repeat(WARNING_PAUSE, this::warnIfUrlIsMissing));
  }

  private void archiveTo(Archive archive) {
    archiver =
        Archiver.start(
            member.node(),
            archive,
            config.archiver(),
            this::timeline,
            () -> Checkpoint.of(member.state()).encode());
    member.timers().repeat(config.archiver().uploadInterval(), this::ensureTimeline);
    Pool probes = member.runtime().pool("kv-backup", 1);
    probes.execute(() -> probe(archive));
    probes.shutdown();
  }

  /** Reveals a follower's wrong settings, and loads the archive's client, before an election depends on them. */
  private void probe(Archive archive) {
    try {
      int timelines = archive.timelines().size();
      log.info("archive: {} is readable (timelines so far: {})", config.url(), timelines);
    } catch (IOException e) {
      log.warn(
          "archive: can't read {}: {}. Check the location, the credentials and the key",
          config.url(),
          e.getMessage());
    }
  }

  @Override
  public void onReady() {
    member.timers().execute(archiver == null ? this::warnIfUrlIsMissing : this::ensureTimeline);
  }

  private Optional<Timeline> timeline() {
    TimelineRow row = member.state().timeline();
    if (!TimelineTable.isCurrent(row, member.clusterId())) {
      return Optional.empty();
    }
    Optional<String> parent = Optional.of(row.getParent()).filter(id -> !id.isEmpty());
    return Optional.of(new Timeline(row.getId(), row.getHistory(), parent, row.getBranchIndex()));
  }

  private void ensureTimeline() {
    if (proposal.isDone() && isResponsible() && timeline().isEmpty()) {
      TimelineStart.Builder start =
          TimelineStart.newBuilder()
              .setId(HexFormat.of().toHexDigits(member.runtime().secureRandom().nextLong()))
              .setClusterId(member.clusterId());
      proposal = member.router().propose(KvCommand.newBuilder().setTimelineStart(start));
    }
  }

  private boolean isResponsible() {
    return member.node().status().isLeader() && !member.state().alarms().isStandby();
  }

  private boolean isUrlMissing() {
    return config.url().isEmpty()
        && isResponsible()
        && !member.state().timeline().getId().isEmpty();
  }

  private void warnIfUrlIsMissing() {
    if (isUrlMissing()) {
      log.warn("archive: {}", MISSING_URL);
    }
  }

  public BackupStatus status() {
    BackupStatus.Builder status = BackupStatus.newBuilder();
    timeline().map(Timeline::id).ifPresent(status::setTimeline);
    Archiver running = archiver;
    if (isUrlMissing()) {
      status.setError(MISSING_URL);
    } else if (running != null && isResponsible()) {
      Archiver.Status now = running.status();
      status
          .setArchivedIndex(now.restorable().index())
          .setArchivedUnixMs(now.restorable().timeMillis())
          .setLagMs(now.lag().toMillis())
          .setError(now.error().orElse(""));
    }
    return status.build();
  }

  /** Waits for the upload of the writes that this member has committed as the leader. */
  @Override
  public void close() {
    Archiver running = archiver;
    archiver = null;
    try (running) {
      if (running != null
          && !member.state().alarms().isStandby()
          && !member.runtime().await(running.flush(), LAST_UPLOAD_TIMEOUT)) {
        log.warn(
            "archive: stopping before the last writes are archived; the next leader continues");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
