package io.balsa.kv.ctl.migrate;

import io.balsa.kv.api.KvError;
import io.balsa.kv.backup.FollowedBatch;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.etcd.Lease;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;

/** Applies the changes of the source to the standby cluster, as long as the connections to both last. */
final class MigrationSession {
  private static final Duration PROGRESS_PAUSE = Duration.ofMillis(200);

  private final SourceCluster source;
  private final StandbyCluster standby;
  private final WatchQueue watch;

  /** The commands that the current response has filled. */
  private final Queue<FollowedChanges.Builder> commands = new ArrayDeque<>();

  private final FollowedBatch batch = new FollowedBatch(FollowedBatch.BYTES, commands::add);

  /** The current revision of the standby cluster. */
  private long applied;

  /** The newest known revision of the source. */
  private long sourceRevision;

  /** The source's {@link ClusterCalls#authVersion} when the users were last compared; empty before that. */
  private String comparedAuth = "";

  private Consumer<FollowedChanges.Builder> amendment = changes -> {};

  /** Starts to follow the source from the standby's revision. Closing the source ends the watch. */
  MigrationSession(SourceCluster source, StandbyCluster standby) throws IOException {
    this.source = source;
    this.standby = standby;
    this.applied = standby.follow(FollowedChanges.getDefaultInstance());
    this.sourceRevision = source.revision();
    if (applied > sourceRevision) {
      throw new MigrationException(
          "the standby cluster has revision %d, but the source only %d: they don't belong together"
              .formatted(applied, sourceRevision));
    }
    this.watch = source.watch(applied + 1);
  }

  /** Lets a function add to each command from now on. */
  void amendBy(Consumer<FollowedChanges.Builder> function) {
    amendment = function;
  }

  long applied() {
    return applied;
  }

  /** The number of revisions that the standby cluster hasn't applied, as far as known. */
  long lag() {
    return Math.max(0, sourceRevision - applied);
  }

  /** Receives and applies the next changes. Returns soon if there are none. */
  void step() throws IOException, InterruptedException {
    WatchResponse response = watch.poll(PROGRESS_PAUSE);
    if (response == null) {
      watch.requestProgress();
      return;
    }
    while (response != null) {
      checkWatch(response);
      sourceRevision = Math.max(sourceRevision, response.getHeader().getRevision());
      batch.add(response);
      response = commands.isEmpty() ? watch.poll(Duration.ZERO) : null;
    }
    if (batch.hasRevisions()) {
      batch.send();
    }
    while (!commands.isEmpty()) {
      apply(commands.remove());
    }
  }

  /** Checks that the source still has all revisions that the standby cluster needs. Applies nothing. */
  void checkStart() throws IOException, InterruptedException {
    WatchResponse response = watch.poll(PROGRESS_PAUSE);
    while (response != null && response.getEventsCount() == 0) {
      checkWatch(response);
      response = watch.poll(PROGRESS_PAUSE);
    }
  }

  void apply(FollowedChanges.Builder changes) throws IOException {
    amendment.accept(changes);
    applied = standby.follow(changes.build());
  }

  void checkGap(long compacted) throws MigrationException {
    if (compacted > applied + 1) {
      throw new MigrationException(
          "the source has compacted revision %d, but the standby cluster has only revision %d: restore it again from a new snapshot"
              .formatted(compacted, applied));
    }
  }

  private void checkWatch(WatchResponse response) throws MigrationException {
    checkGap(response.getCompactRevision());
    if (response.getCanceled() && !response.getCreated()) { // The users have changed.
      throw Status.UNAUTHENTICATED.withDescription(response.getCancelReason()).asRuntimeException();
    }
    if (response.getCanceled()) {
      throw new MigrationException("the source refused the watch: " + response.getCancelReason());
    }
  }

  /** Applies all changes through a revision of the source. */
  void followTo(long revision) throws IOException, InterruptedException {
    while (applied < revision) {
      step();
    }
  }

  void catchUp() throws IOException, InterruptedException {
    followTo(source.status().getHeader().getRevision());
  }

  /** Copies the users and roles if they have changed since the snapshot or since the last call. */
  boolean copyAuth() throws IOException {
    String version = source.authVersion();
    if (version.equals(comparedAuth)) {
      return false;
    }
    comparedAuth = version;
    if (version.equals(standby.authVersion())) {
      return false;
    }
    apply(FollowedChanges.newBuilder().setAuth(source.downloadAuth()));
    return true;
  }

  /**
   * Copies grants and revocations of leases, which a watch doesn't report.
   *
   * @param comparesTtls whether to compare the TTLs of the leases that both clusters have, whose ids may have been granted again.
   *     Takes two calls for each lease
   * @return the leases of the source
   */
  Set<Long> copyLeases(boolean comparesTtls) throws IOException {
    Set<Long> theirs = source.leases();
    Set<Long> ours = standby.leases();
    FollowedChanges.Builder changes = FollowedChanges.newBuilder();
    for (long id : theirs) {
      boolean isKnown = ours.contains(id);
      Optional<Long> ttl = isKnown && !comparesTtls ? Optional.empty() : source.grantedTtl(id);
      if (ttl.isPresent() && !(isKnown && ttl.equals(standby.grantedTtl(id)))) {
        changes.addGrantedLeases(Lease.newBuilder().setID(id).setTTL(ttl.get()));
        applyIfFull(changes);
      }
    }
    ours.removeAll(theirs);
    for (long id : ours) {
      applyIfFull(changes.addRevokedLeases(id));
    }
    apply(changes);
    return theirs;
  }

  private void applyIfFull(FollowedChanges.Builder leases) throws IOException {
    int count = leases.getGrantedLeasesCount() + leases.getRevokedLeasesCount();
    if (count >= FollowedBatch.BYTES / FollowedBatch.LEASE_BYTES) {
      apply(leases);
      leases.clear();
    }
  }

  /**
   * Compares the whole history of both clusters by its checksum. Returns false if they can't be compared, because they
   * have compacted different revisions.
   */
  boolean compareData() throws IOException {
    long revision = applied;
    HashKVResponse theirs = source.hash(revision);
    if (theirs.getCompactRevision() > 0) {
      apply(FollowedChanges.newBuilder().setCompacted(theirs.getCompactRevision()));
    }
    return compare(theirs, standby.hash(revision), revision);
  }

  /** Like {@link #compareData}, but after the promotion, when the standby accepts no compaction any more. */
  boolean compareAfterPromotion(long revision) throws IOException {
    return compareAfterPromotion(source, standby, revision);
  }

  static boolean compareAfterPromotion(SourceCluster source, StandbyCluster standby, long revision)
      throws IOException {
    HashKVResponse theirs = source.hash(revision);
    try {
      return compare(theirs, standby.hash(revision), revision);
    } catch (StatusRuntimeException e) {
      if (StoreErrors.is(e, KvError.COMPACTED)) {
        return false; // The new clients have compacted the history already.
      }
      throw e;
    }
  }

  private static boolean compare(HashKVResponse theirs, HashKVResponse ours, long revision)
      throws MigrationException {
    if (theirs.getCompactRevision() != ours.getCompactRevision()) {
      return false;
    }
    if (theirs.getHash() != ours.getHash()) {
      throw new MigrationException(
          "the data differ at revision %d (checksum %08x on the source, %08x on the standby): restore the standby cluster again from a new snapshot"
              .formatted(revision, theirs.getHash(), ours.getHash()));
    }
    return true;
  }

  /** Blocks writes on the source and returns its last revision. */
  long blockSource() {
    return source.blockWrites();
  }

  /** Opens the standby cluster for writes. */
  void promote() throws IOException {
    apply(FollowedChanges.newBuilder().setPromoteAt(applied));
  }
}
