package io.balsa.kv.backup;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.admin.ClaimBackupRequest;
import io.balsa.kv.proto.admin.ClaimBackupResponse;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.proto.command.TimelineStart;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.LimitException;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.Writer;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the continuous backup: gives the cluster its own log in the archive (a timeline), records in the state that the cluster is
 * archived, and runs the archiver. A standby archives nothing. Thread-safe.
 */
public final class BackupFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(BackupFeature.class);
  private static final Duration WARNING_PAUSE = Duration.ofMinutes(1);
  private static final Duration LAST_UPLOAD_TIMEOUT = Duration.ofSeconds(3);
  private static final String CLAIM =
      ". If this cluster should have this archive, give all members its URL, and then run 'balsactl backup claim'";

  private final MemberContext member;
  private final BackupConfig config;
  private final HistoryStart history;
  private final RaftRuntime.Pool consultations;
  private final FormerArchive formerArchive;
  private volatile @Nullable Archiver archiver;

  /** The latest proposal to change the {@link TimelineRow}. Confined to the member's lane for timers, like the next field. */
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);

  private long nextWarningNanos;

  public BackupFeature(MemberContext member, BackupConfig config, HistoryStart history) {
    this.member = member;
    this.history = history;
    this.config = config;
    this.consultations = member.runtime().pool("kv-backup", 1);
    this.formerArchive = new FormerArchive(member.runtime(), config);
    this.nextWarningNanos = member.runtime().nanoTime();
  }

  @Override
  public void serve(Handlers handlers) {
    handlers.unary(Rpc.CLAIM_BACKUP, this::claim);
  }

  @Override
  public void start() {
    noteLocation();
    config
        .archive()
        .ifPresent(archive ->
            archiver =
                Archiver.start(
                    member.node(),
                    archive,
                    config.archiver(),
                    this::target,
                    () -> Checkpoint.of(member.state()).encode()));
    member
        .timers()
        .repeat(
            config.url().isEmpty() ? WARNING_PAUSE : config.archiver().uploadInterval(),
            this::tick);
  }

  @Override
  public void onReady() {
    member.timers().execute(this::tick);
  }

  /**
   * Returns the row that names this cluster's log in the archive (its timeline). Empty if the state's row is from an earlier
   * history, such as the one before a restore.
   */
  private Optional<TimelineRow> current() {
    return Optional.of(member.state().timeline())
        .filter(row -> TimelineTable.isCurrent(row, member.clusterId()));
  }

  private Optional<Archiver.Target> target() {
    return current().filter(row -> !row.getHasDiverged()).map(this::target);
  }

  private Archiver.Target target(TimelineRow row) {
    Optional<String> parent = Optional.of(row.getParent()).filter(id -> !id.isEmpty());
    return new Archiver.Target(
        new Timeline(row.getId(), row.getHistory(), parent, row.getBranchIndex()),
        row.getTakesOver() ? Archiver.Mode.TAKE_OVER : Archiver.Mode.BEGIN,
        Optional.of(new Writers(member, row, config.url())));
  }

  /** Stores the identities of the leaders that upload this cluster's log ({@link Writer}) in the replicated {@link TimelineRow}. */
  private record Writers(MemberContext member, TimelineRow row, String url)
      implements Writer.Registry {
    @Override
    public List<Writer> writers() {
      return TimelineTable.writers(row);
    }

    @Override
    public CompletableFuture<?> add(Writer writer) {
      TimelineStart.Builder update =
          TimelineStart.newBuilder()
              .setId(row.getId())
              .setClusterId(row.getClusterId())
              .setUrl(url.equals(row.getUrl()) ? "" : url)
              .setWriter(TimelineTable.encode(writer));
      return member.router().propose(KvCommand.newBuilder().setTimelineStart(update));
    }
  }

  /** Also counts the row of an earlier history, so that a restored cluster doesn't take a vanished archive for a new one. */
  private void noteLocation() {
    TimelineRow row = member.state().timeline();
    if (row.getIsArchived() && row.getUrl().equals(config.url())) {
      config.onArchived().run();
    }
  }

  private void tick() {
    noteLocation();
    if (proposal.isDone()
        && member.node().status().isLeader()
        && !isStandby()
        && !config.url().isEmpty()) {
      Optional<TimelineRow> row = current();
      if (row.isPresent()) {
        record(row.get());
      } else if (archiver != null) {
        proposal = beginFirstTimeline();
      } else if (TimelineTable.isOpen(member.state().timeline())) {
        // This cluster doesn't archive. End the timeline that it has inherited, or the indexes of
        // this log would be mistaken for indexes of that timeline.
        TimelineStart.Builder end = TimelineStart.newBuilder().setClusterId(member.clusterId());
        proposal = member.router().propose(KvCommand.newBuilder().setTimelineStart(end));
      }
    }
    long now = member.runtime().nanoTime();
    Optional<String> refusal = wrongSetting().or(this::refusal);
    if (now >= nextWarningNanos && refusal.isPresent()) {
      log.warn("archive: {}", refusal.get());
      nextWarningNanos = now + WARNING_PAUSE.toNanos();
    }
  }

  /**
   * Returns the archiver's status; empty without an archiver, or until it has switched to this cluster's current log in the
   * archive.
   */
  private Optional<Archiver.Status> archiverStatus() {
    return Optional.ofNullable(archiver)
        .map(Archiver::status)
        .filter(status ->
            current().isEmpty() || status.timeline().equals(current().map(TimelineRow::getId)));
  }

  /** Returns the archiver's error, with advice, if {@code balsactl backup claim} can resolve it. */
  private Optional<String> refusal() {
    return archiverStatus()
        .filter(Archiver.Status::isRefused)
        .flatMap(Archiver.Status::error)
        .map(error -> error + CLAIM);
  }

  /**
   * Proposes an update of the timeline's row with the status of the leader's archiver, so that all members can compare it with
   * their settings.
   */
  private void record(TimelineRow row) {
    Optional<Archiver.Status> now =
        archiverStatus().filter(status -> status.timeline().equals(Optional.of(row.getId())));
    boolean isArchived = now.filter(status -> status.restorable().index() > 0).isPresent();
    TimelineStart update =
        TimelineStart.newBuilder()
            .setId(row.getId())
            .setClusterId(member.clusterId())
            .setIsArchived(isArchived)
            .setUrl(isArchived ? config.url() : "")
            .setHasDiverged(now.filter(Archiver.Status::hasDiverged).isPresent())
            .setIsOff(config.archive().isEmpty())
            .build();
    if (!TimelineTable.updated(row, update).equals(row)) {
      proposal = member.router().propose(KvCommand.newBuilder().setTimelineStart(update));
    }
  }

  /**
   * Begins this cluster's first timeline. A cluster that has replaced the old one's members takes the archive over at once, on the terms
   * of {@code backup claim}. If a majority of several old members has joined, the old cluster can't be running any more.
   */
  private CompletableFuture<?> beginFirstTimeline() {
    Optional<PendingHistory> replacement = history.found().filter(PendingHistory::isReplacement);
    if (replacement.isEmpty()) {
      return begin(KvCommand.newBuilder(), newTimeline());
    }
    boolean hasOldMajority = replacement.get().awaitedMembers() > 1;
    return CompletableFuture.supplyAsync(() -> mayTakeOver(hasOldMajority), consultations)
        .thenCompose(takesOver ->
            current().isPresent()
                ? CompletableFuture.completedFuture(null)
                : begin(history.commandOfRoot(), newTimeline().setTakesOver(takesOver))
                    .thenApply(begun -> null));
  }

  private boolean mayTakeOver(boolean isForced) {
    TimelineRow restored = member.state().timeline();
    try {
      Ownership now = config.archive().orElseThrow().ownership();
      return now.owner().equals(Optional.of(restored.getId()))
          && NewHistory.obstacle(
                  now,
                  restored.toBuilder().clearId().build(),
                  isForced,
                  member.runtime().currentTimeMillis())
              .isEmpty();
    } catch (IOException e) {
      return false; // The archiver reports the error, and later takes over in the usual way.
    }
  }

  private TimelineStart.Builder newTimeline() {
    return TimelineStart.newBuilder()
        .setId(HexFormat.of().toHexDigits(member.runtime().secureRandom().nextLong()))
        .setClusterId(member.clusterId())
        .setUrl(config.url())
        .setIsNew(true);
  }

  /** Proposes that this cluster start a new log (timeline) in the archive. Every new timeline is started through this method. */
  private CompletableFuture<?> begin(KvCommand.Builder command, TimelineStart.Builder start) {
    return member
        .router()
        .propose(command.setTimelineStart(start))
        .thenAccept(result -> {
          var _ = CommandResults.of(result, CommandDone.class);
          TimelineRow row = member.state().timeline();
          if (!row.getParent().isEmpty() && !row.getTakesOver()) {
            config
                .archive()
                .ifPresent(archive -> consultations.execute(() -> reportLoss(archive, row)));
          }
        });
  }

  private static void reportLoss(Archive archive, TimelineRow row) {
    try {
      NewHistory.loss(archive, row)
          .ifPresent(loss ->
              log.warn(
                  "archive: this cluster continues timeline {} after entry {}, but {}. They remain"
                      + " restorable with --timeline, and 'balsactl audit' lists them",
                  row.getParent(),
                  row.getBranchIndex(),
                  loss));
    } catch (IOException e) {
      log.warn(
          "archive: can't tell whether this cluster lacks archived changes: {}", e.getMessage());
    }
  }

  /**
   * Handles {@code balsactl backup claim}, which makes this cluster's log (timeline) the archive's current one. First waits for a
   * read barrier, because another member may have acknowledged a standby's promotion or a new timeline.
   */
  private CompletableFuture<ClaimBackupResponse> claim(ClaimBackupRequest request, Call call) {
    return member.router().commandBarrier().thenCompose(passed -> claimNow(request, call));
  }

  private CompletableFuture<ClaimBackupResponse> claimNow(ClaimBackupRequest request, Call call) {
    if (isStandby() || config.archive().isEmpty()) {
      throw new CallException(
          Code.FAILED_PRECONDITION,
          isStandby()
              ? "a standby cluster has no archive: promote it first"
              : "this member has no --balsa-backup-url, so there is nothing to claim");
    }
    Archive archive = config.archive().get();
    if (consultations.waiting() > 0) {
      throw new LimitException(Reason.TOO_MANY_ADMIN_CALLS);
    }
    ClaimBackupResponse.Builder response =
        ClaimBackupResponse.newBuilder().setUrl(config.url()).setIsEncrypted(archive.isEncrypted());
    return CompletableFuture.supplyAsync(
            () -> {
              try {
                Optional<Owner> found = consult(archive, request);
                // Mark the former archive as moved before starting the new timeline, whose row no
                // longer has the former location.
                Optional<TimelineRow> row = current();
                if (row.isPresent() && !call.isClosed()) {
                  formerArchive.mark(row.get(), archive).ifPresent(response::setFormerArchive);
                }
                return found;
              } catch (IOException e) {
                throw refusedClaim(String.valueOf(e.getMessage()));
              }
            },
            consultations)
        .thenCompose(found -> {
          Optional<String> owner = found.map(Owner::timeline);
          boolean isOwn =
              owner.equals(current().map(TimelineRow::getId))
                  && found.filter(Owner::isUncontested).isPresent()
                  && status().getError().isEmpty();
          TimelineStart.Builder start = newTimeline().setTakesOver(true);
          CompletableFuture<?> begun =
              isOwn || call.isClosed()
                  ? CompletableFuture.completedFuture(null)
                  : begin(call.command(), start);
          return begun.thenApply(done ->
              response
                  .setHeader(member.router().header(member.state().events().currentRevision()))
                  .setTimeline(isOwn ? owner.get() : start.getId())
                  .setFormerOwner(owner.orElse(""))
                  .build());
        });
  }

  /**
   * @param isUncontested whether a restore would use this timeline to its end. The leader notices a competing writer only at its
   *     next periodic check of the archive
   */
  private record Owner(String timeline, boolean isUncontested) {}

  private static boolean isUncontested(Archive archive) throws IOException {
    try {
      return !archive.readLatest().isForked();
    } catch (Ownership.AmbiguousException e) {
      return false;
    }
  }

  /** Returns the archive's current log (timeline), if it has one. Throws if this cluster must not take the archive over. Blocks. */
  private Optional<Owner> consult(Archive archive, ClaimBackupRequest request) throws IOException {
    Ownership now = archive.ownership();
    Optional<String> obstacle =
        NewHistory.obstacle(
            now,
            member.state().timeline(),
            request.getForce(),
            member.runtime().currentTimeMillis());
    if (obstacle.isPresent()) {
      throw refusedClaim(obstacle.get());
    }
    Optional<String> owner = now.owner();
    return owner.isEmpty()
        ? Optional.empty()
        : Optional.of(new Owner(owner.get(), isUncontested(archive)));
  }

  private static CallException refusedClaim(String reason) {
    return new CallException(Code.FAILED_PRECONDITION, reason + ". Nothing was changed");
  }

  private boolean isStandby() {
    return member.state().alarms().isStandby();
  }

  /**
   * Describes a conflict between this member's {@code --balsa-backup-url} and the cluster's recorded setting, or that a copy of
   * the cluster has written to the same archived log. Empty if there is no such problem.
   */
  private Optional<String> wrongSetting() {
    Optional<TimelineRow> row = current();
    boolean isOff = row.filter(TimelineRow::getIsOff).isPresent();
    if (isStandby() || member.state().timeline().getId().isEmpty()) {
      return Optional.empty();
    } else if (config.url().isEmpty() && !isOff) {
      return Optional.of(
          "this cluster's data has an archive, but this member has no --balsa-backup-url. Set the flag"
              + " on all members, to the archive's URL or to 'off'");
    } else if (row.isPresent() && isOff == config.archive().isPresent()) {
      return Optional.of(
          "%s has --balsa-backup-url=off, unlike %s. Give all members the same flag"
              .formatted(
                  isOff ? "the leader" : "this member", isOff ? "this member" : "the leader"));
    }
    return row.filter(now -> now.getHasDiverged() && !isOff)
        .map(now ->
            "timeline %s was also written by a copy of this cluster, or this cluster is the copy"
                    .formatted(now.getId())
                + CLAIM);
  }

  public BackupStatus status() {
    BackupStatus.Builder status = BackupStatus.newBuilder().setUrl(config.url());
    current().map(TimelineRow::getId).ifPresent(status::setTimeline);
    archiverStatus()
        .ifPresent(now ->
            status
                .setArchivedIndex(now.restorable().index())
                .setArchivedUnixMs(now.restorable().timeMillis())
                .setLagMs(now.lag().toMillis())
                .setProofAgeMs(now.proofAge().toMillis())
                .setIsReached(
                    now.isReached() && now.timeline().equals(Optional.of(status.getTimeline())))
                .setError(
                    now.error().map(error -> now.isRefused() ? error + CLAIM : error).orElse("")));
    wrongSetting().ifPresent(status::setError);
    return status.build();
  }

  /** Waits for the upload of the writes that this member has committed as the leader. */
  @Override
  public void close() {
    Archiver running = archiver;
    archiver = null;
    consultations.shutdown();
    formerArchive.close();
    try (running) {
      if (running != null
          && !isStandby()
          && !member.runtime().await(running.flush(), LAST_UPLOAD_TIMEOUT)) {
        log.warn(
            "archive: stopping before the last writes are archived; the next leader continues");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
