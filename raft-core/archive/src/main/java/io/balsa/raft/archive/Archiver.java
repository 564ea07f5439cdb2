package io.balsa.raft.archive;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.MayGrow;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads a group's snapshots and committed entries while its node leads. Start one on each node. Thread-safe.
 *
 * <p>The archiver never delays the group. If the log has lost entries that the archive lacks, the archive continues with a
 * new snapshot after a gap. A {@code RaftServer} keeps such entries as long as its disk allows.
 * Failures are logged, shown by {@link #status}, and retried.
 *
 * <p>About once a minute, the leader proves that the archive can be restored, and the other nodes check that they see this
 * proof. One timeline {@linkplain Ownership owns} an archive. A new one takes over after 150 seconds of silence of all others,
 * and stops if one of them is alive.
 */
public final class Archiver implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(Archiver.class);
  private static final LogPoint NOTHING = new LogPoint(0, 0);
  private static final int UPLOADS_PER_HANDOVER = 5;
  private static final int UPLOADS_PER_POLL = 20;
  static final String OPEN = "write to the archive";

  final RaftNode<?> node;
  final Archive archive;
  final ArchiverConfig config;
  final Supplier<Bytes> checkpoint;
  final RaftRuntime.Lane lane;
  final RaftRuntime.Pool pool;

  private final Supplier<Optional<Target>> target;
  private final Consumer<NodeStatus> listener;
  volatile LongSupplier snapshotIndexMin = () -> 0;

  // The monitor guards the following fields. It is never held during a call of the store.
  private final Map<String, String> errors = new TreeMap<>();
  private final NavigableMap<Long, CompletableFuture<Void>> flushes = new TreeMap<>();
  private @Nullable UploadSession session;
  private LogPoint restorable = NOTHING;
  private long sampledIndex;
  private long sampledNanos;

  /** The commit index at which this node learned that another node leads; empty while it knows of no such leader. */
  private OptionalLong handoverIndex = OptionalLong.empty();

  private long handoverEndNanos;
  private long provenNanos;

  /** The time of the latest proof, made by any node, that the archive was complete; empty before the first. */
  private OptionalLong proofMillis = OptionalLong.empty();

  /** The earliest time at which an upload session may start. A {@link RefusedException} postpones it. */
  private long reopenNanos;

  /** {@code known} is the group's current timeline. {@code wanted} is the same while this node must upload it, and otherwise empty. */
  private Optional<Timeline> known = Optional.empty();

  private Optional<Timeline> wanted = Optional.empty();
  private boolean isReached;
  private @Nullable CompletableFuture<Void> takeover;
  private boolean isRelocationRequested;

  /** The key in {@link #errors} of a failure that only an operator can resolve, or null. */
  private @Nullable String refusal;

  private long archivedIndex;
  private Optional<Gap> gap = Optional.empty();

  private boolean hasDiverged;
  private long uploadedBytes;
  private long failures;
  private boolean isClosed;

  /** How a new {@link Timeline} (a group's log) becomes the owner of an archive that already contains other timelines. */
  @Internal
  public enum Mode {
    /** The new timeline becomes the archive's owner only if the other timelines write nothing to the archive for a while. */
    BEGIN,
    /**
     * The new timeline owns the archive at once, because the other timelines are known to have ended. If one of them continues,
     * both archivers report a conflict.
     */
    SUCCEED,
    /** The new timeline owns the archive at once. Clusters with other timelines stop uploading. */
    TAKE_OVER
  }

  /**
   * The timeline that a group archives.
   *
   * @param registry records the leaders that have written the timeline. Without it, a copy of the group stays unnoticed if it
   *     writes only entries that the group has compacted,
   *     and a leader whose location lacks the timeline begins it there again
   */
  @Internal
  public record Target(Timeline timeline, Mode mode, Optional<Writer.Registry> registry) {}

  /** The entries between two points, which the log has lost before they were uploaded. */
  @Internal
  public record Gap(LogPoint after, LogPoint before) {}

  /**
   * The state of an archiver.
   *
   * @param timeline the id of the timeline to which the status refers
   * @param isReached whether this node has written or found that timeline in its location
   * @param isActive whether this node is responsible for the archive
   * @param restorable the latest moment that is known to be restorable; index 0 if there is none
   * @param lag how long a sampled entry has been applied without being restorable; zero if all are restorable
   * @param proofAge the time since this node has made or seen a proof, or else since it got its timeline
   * @param error a failure whose repetition hasn't succeeded yet, or a proof that is too old
   * @param isRefused whether an operator can end the error by giving this group the archive in its location
   * @param hasDiverged whether the timeline contains another log, so that this group needs a new one
   */
  @MayGrow
  public record Status(
      Optional<String> timeline,
      boolean isReached,
      boolean isActive,
      LogPoint restorable,
      Duration lag,
      long uploadedBytes,
      long failures,
      Duration proofAge,
      Optional<String> error,
      boolean isRefused,
      boolean hasDiverged) {}

  private Archiver(
      RaftNode<?> node,
      Archive archive,
      ArchiverConfig config,
      Supplier<Optional<Target>> target,
      Supplier<Bytes> checkpoint) {
    this.provenNanos = node.runtime().nanoTime();
    this.reopenNanos = provenNanos;
    this.node = node;
    this.archive = archive;
    this.config = config;
    this.target = target;
    this.checkpoint = checkpoint;
    this.lane = node.runtime().lane("balsa-archive");
    this.pool = node.runtime().pool("balsa-archive-io", 6);
    this.listener = status -> lane.execute(this::supervise);
  }

  /**
   * Starts an archiver, which ends with the node at the latest.
   *
   * @param target is polled on any thread. Nothing is archived while it returns empty
   * @param checkpoint describes the current state in a few bytes, such as a hash. Called on the apply thread
   */
  @Internal
  public static Archiver start(
      RaftNode<?> node,
      Archive archive,
      ArchiverConfig config,
      Supplier<Optional<Target>> target,
      Supplier<Bytes> checkpoint) {
    Archiver archiver = new Archiver(node, archive, config, target, checkpoint);
    ProofWatch watch = new ProofWatch(archiver);
    Runnable poll = () -> watch.poll(archiver.followed());
    archiver.lane.execute(poll);
    archiver.lane.repeat(config.uploadInterval().multipliedBy(UPLOADS_PER_POLL), poll);
    archiver.lane.repeat(config.uploadInterval().dividedBy(2), archiver::supervise);
    node.addListener(archiver.listener);
    var _ = node.stopped().whenComplete((result, failure) -> archiver.close());
    return archiver;
  }

  /**
   * Makes the archiver upload a snapshot whenever the newest archived one precedes the supplied index. Use it if a restore must
   * not rely on the snapshots and entries before that index.
   */
  @Internal
  public void requireSnapshotFrom(LongSupplier index) {
    snapshotIndexMin = index;
  }

  /**
   * Returns the entry through which the archive needs no more uploads, as far as this node knows. A follower learns that every 20
   * upload intervals.
   */
  @Internal
  public synchronized long archivedIndex() {
    return archivedIndex;
  }

  /** Returns the latest gap that this archiver has left. */
  @Internal
  public synchronized Optional<Gap> gap() {
    return gap;
  }

  public synchronized Status status() {
    long lag = restorable.index() < sampledIndex ? node.runtime().nanoTime() - sampledNanos : 0;
    Duration age = Duration.ofNanos(node.runtime().nanoTime() - provenNanos);
    Optional<String> refused = Optional.ofNullable(refusal).map(errors::get);
    Optional<String> error = refused.or(() -> errors.values().stream().findFirst());
    if (error.isEmpty() && age.compareTo(config.proofAgeMax()) > 0) {
      error =
          Optional.of(
              "for %d s, no leader has proven that the archive in this node's location can be restored"
                  .formatted(age.toSeconds()));
    }
    return new Status(
        known.map(Timeline::id),
        isReached,
        wanted.isPresent(),
        restorable,
        Duration.ofNanos(lag),
        uploadedBytes,
        failures,
        age,
        error,
        refused.isPresent(),
        hasDiverged);
  }

  /**
   * Makes this group's timeline the owner of the archive at once, and stops the archivers of all others. Call it on the leader.
   * The future fails with an {@link IllegalStateException} if this node doesn't lead, or must not write the timeline.
   */
  public synchronized CompletableFuture<Void> takeOver() {
    CompletableFuture<Void> result =
        Objects.requireNonNullElseGet(takeover, CompletableFuture::new);
    takeover = result;
    endSession();
    reopenNanos = node.runtime().nanoTime();
    supervise();
    return result.copy();
  }

  /**
   * Like {@link #takeOver}, but also in a location that lacks the timeline, where it continues with a new snapshot. Check this node's
   * mount first. Delete what remains in the former location, because a restore from it would return outdated data.
   */
  public synchronized CompletableFuture<Void> relocate() {
    isRelocationRequested = true;
    return takeOver();
  }

  /**
   * Uploads without delay. The future completes when the node's current state or a later one is restorable, so it
   * waits while the store is down. It fails with an {@link IllegalStateException} once this node neither leads nor
   * has entries of its leadership to upload, or is closed. Its continuations must not block.
   */
  public synchronized CompletableFuture<Void> flush() {
    var result =
        flushes.computeIfAbsent(node.status().appliedIndex(), index -> new CompletableFuture<>());
    supervise();
    return result.copy();
  }

  /** Stops without waiting for the store. To upload the last entries, first wait for {@link #flush} with a timeout. */
  @Override
  public synchronized void close() {
    isClosed = true;
    node.removeListener(listener);
    supervise();
    lane.shutdown();
    pool.shutdown();
  }

  private synchronized void supervise() {
    NodeStatus now = node.status();
    boolean isResponsible = !isClosed && isResponsible(now);
    long nanos = node.runtime().nanoTime();
    Optional<Timeline> timeline = target.get().map(Target::timeline);
    if (timeline.isEmpty() || !known.equals(timeline)) {
      provenNanos = nanos;
      proofMillis = OptionalLong.empty();
      isReached = false;
    }
    if (timeline.isPresent() && !known.equals(timeline)) {
      archivedIndex = 0;
    }
    if (!known.equals(timeline) || !wanted.equals(timeline.filter(any -> isResponsible))) {
      known = timeline;
      wanted = timeline.filter(any -> isResponsible);
      endSession();
      errors.keySet().retainAll(List.of(ProofWatch.PROBE));
      reopenNanos = nanos;
      sampledIndex = 0;
      hasDiverged = false;
    }
    if (session != null
        && session.registration.hasEarlierWriter()
        && now.isLeader()
        && flushes.isEmpty()) {
      endSession(); // The next one records a writer of its own.
    }
    if (session == null && wanted.isPresent() && !hasDiverged && nanos >= reopenNanos) {
      session = new UploadSession(this, wanted.get());
      lane.execute(new SessionStart(session)::start);
    }
    if (wanted.isPresent() && restorable.index() >= sampledIndex) {
      sampledIndex = now.appliedIndex();
      sampledNanos = nanos;
    }
    if (wanted.isEmpty() || hasDiverged) {
      endTakeover(wanted.isEmpty() ? "only the leader can take over" : errors.get(OPEN));
    }
    while (!flushes.isEmpty() && Math.max(1, flushes.firstKey()) <= restorable.index()) {
      flushes.pollFirstEntry().getValue().complete(null);
    }
    while (!flushes.isEmpty() && !isResponsible) {
      var failure = new IllegalStateException("only the leader's running archiver can be flushed");
      flushes.pollFirstEntry().getValue().completeExceptionally(failure);
    }
  }

  private void endSession() {
    Optional.ofNullable(session).ifPresent(UploadSession::stop);
    session = null;
    restorable = NOTHING;
  }

  private void endTakeover(@Nullable String failure) {
    CompletableFuture<Void> result = takeover;
    takeover = null;
    isRelocationRequested = false;
    if (result != null && failure == null) {
      result.complete(null);
    } else if (result != null) {
      result.completeExceptionally(new IllegalStateException(failure));
    }
  }

  /**
   * Returns whether this node should upload now. Besides the leader, a former leader briefly continues with the entries that it
   * has acknowledged, because its successor may stop, too.
   */
  private boolean isResponsible(NodeStatus now) {
    long nanos = node.runtime().nanoTime();
    if (now.isLeader() || now.leader().isEmpty()) {
      handoverIndex = OptionalLong.empty();
      return now.isLeader() || wanted.isPresent();
    } else if (handoverIndex.isEmpty()) {
      handoverIndex = OptionalLong.of(now.commitIndex());
      handoverEndNanos = nanos + UPLOADS_PER_HANDOVER * config.uploadInterval().toNanos();
    }
    return session != null
        && restorable.index() < handoverIndex.getAsLong()
        && nanos < handoverEndNanos;
  }

  /** Returns the {@link Target} (the timeline to archive) while another node should upload it; empty while this node should. */
  synchronized Optional<Target> followed() {
    return target.get().filter(any -> wanted.isEmpty());
  }

  /** Returns the current {@link Target} if the group still archives this timeline; empty if it no longer does. */
  Optional<Target> targetOf(Timeline timeline) {
    return target.get().filter(now -> now.timeline().equals(timeline));
  }

  boolean hasMode(Mode mode) {
    return target.get().filter(now -> now.mode() == mode).isPresent();
  }

  synchronized boolean isTakeoverRequested() {
    return takeover != null;
  }

  synchronized boolean isRelocationRequested() {
    return isRelocationRequested;
  }

  synchronized void onTakenOver() {
    endTakeover(null);
  }

  /**
   * Records the timestamp of the leader's latest proof (its confirmation that the archive is restorable), which this node has
   * read from the archive. The proof counts as fresh only if the timestamp has changed since the previous read, because the
   * leader's clock may be wrong.
   */
  synchronized void onProofSeen(Timeline timeline, long millis) {
    if (known.equals(Optional.of(timeline))) {
      isReached = true;
      if (proofMillis.isPresent() && millis != proofMillis.getAsLong() && millis != 0) {
        onProven(millis);
      }
      proofMillis = OptionalLong.of(millis);
    }
  }

  synchronized void onArchived(Timeline timeline, long index) {
    if (known.equals(Optional.of(timeline))) {
      archivedIndex = Math.max(archivedIndex, index);
    }
  }

  synchronized void onGap(Gap latest) {
    gap = Optional.of(latest);
  }

  synchronized void onProven(long millis) {
    provenNanos = node.runtime().nanoTime();
    proofMillis = OptionalLong.of(millis);
  }

  /**
   * Ends an upload session that must not write to the archive. A new session tries again after a pause, unless the timeline
   * contains another log.
   */
  synchronized void onRefused(UploadSession from, RefusedException reason) {
    if (!from.isStopped()) {
      endSession();
      errors.keySet().retainAll(List.of(OPEN, ProofWatch.PROBE));
      onOutcome(OPEN, reason);
      endTakeover(reason.getMessage());
      hasDiverged = reason.remedy == RefusedException.Remedy.NEW_TIMELINE;
      reopenNanos =
          node.runtime().nanoTime() + UPLOADS_PER_POLL * config.uploadInterval().toNanos();
    }
  }

  <T> CompletableFuture<T> blocking(Callable<T> task) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return task.call();
          } catch (Exception e) {
            throw new CompletionException(e);
          }
        },
        pool);
  }

  synchronized boolean hasSuccessor() {
    return handoverIndex.isPresent();
  }

  synchronized boolean isFlushRequested() {
    return !flushes.isEmpty() || hasSuccessor();
  }

  synchronized void onUploaded(int bytes) {
    uploadedBytes += bytes;
  }

  synchronized void onRestorable(UploadSession from, LogPoint point) {
    if (!from.isStopped()) {
      restorable = point;
      onArchived(from.timeline, point.index());
      isReached = true;
      supervise();
    }
  }

  synchronized void onOutcome(String action, @Nullable Throwable failure) {
    if (failure != null) {
      failures++;
      Throwable cause = UploadSession.cause(failure);
      boolean isRefusal =
          cause instanceof RefusedException refused
              && refused.remedy != RefusedException.Remedy.OTHER_LOCATION;
      boolean isOurs = cause instanceof RefusedException || cause instanceof ArchiveException;
      String error = "can't " + action + ": " + (isOurs ? cause.getMessage() : cause);
      refusal = isRefusal ? action : action.equals(refusal) ? null : refusal;
      if (errors.put(action, error) == null) {
        logger.warn("archive: {}; retrying", error);
      }
    } else if (errors.remove(action) != null) {
      logger.info("archive: can {} again", action);
    }
  }
}
