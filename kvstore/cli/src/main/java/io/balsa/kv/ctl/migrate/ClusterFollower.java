package io.balsa.kv.ctl.migrate;

import com.google.common.collect.Sets;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.backup.FollowedBatch;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.lease.LeaseHold;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.admin.LimitsRow;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.FollowedRevision;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.proto.etcd.Lease;
import io.grpc.Status;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Applies the changes of a running cluster to a standby cluster, as long as the connections to both last. The source may
 * disappear at any time, so the follower polls all that a watch doesn't report.
 */
final class ClusterFollower {
  private static final Duration PROGRESS_PAUSE = Duration.ofMillis(200);
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The TTL in seconds with which the standby grants a copied key's lease, if that lease has already ended on the source. */
  private static final long ENDED_TTL = 2;

  /** The number of leases that both clusters have, and whose TTLs a poll compares. */
  private static final int TTLS_PER_POLL = 128;

  /** How long to wait for a compacted revision, of which old releases of etcd send nothing if it has only deletions. */
  private static final long OMISSION_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final SourceCluster source;
  private final StandbyCluster standby;
  private final PrintWriter out;
  private final WatchQueue watch;
  private final AuthChanges auth;
  private final boolean omitsDeletions;
  private final StandbyPosition.Builder position;

  /** The complete commands for the standby cluster that were built from the current watch response, and wait to be sent. */
  private final Queue<FollowedChanges.Builder> commands = new ArrayDeque<>();

  private final FollowedBatch batch = new FollowedBatch(FollowedBatch.BYTES, commands::add);
  private final Map<Long, Long> leaseTtls = new HashMap<>();

  /** The leases of the keys that are being sent to the standby cluster, but aren't visible there yet. */
  private final Set<Long> pendingLeases = new TreeSet<>();

  /** The current revision of the standby cluster. */
  private long applied;

  /** The newest known revision of the source. */
  private long sourceRevision;

  /** The standby's revision when the source was last asked for its compaction. Later revisions may have been compacted first. */
  private long receivedIntact;

  /** Whether the keys must be compared before the standby counts as up to date. */
  private boolean isInDoubt;

  /** The leases whose TTLs the next polls compare in turn, because an id can be granted again between two polls. */
  private final Queue<Long> uncomparedTtls = new ArrayDeque<>();

  /** The source's rate limits and quotas, as this follower has last copied them. */
  private Optional<LimitsRow> copiedLimits = Optional.empty();

  private boolean comparesAllTtls = true;
  private long eventNanos = System.nanoTime();
  private long compacted;
  private long reportedNanos = System.nanoTime();
  private long polledNanos = System.nanoTime() - POLL_NANOS;

  /**
   * Checks the source, and changes neither cluster. Closing the source ends the watch.
   *
   * @throws CtlException unless the source continues the history of the standby cluster
   */
  ClusterFollower(SourceCluster source, StandbyCluster standby, PrintWriter out)
      throws IOException, InterruptedException {
    this.source = source;
    this.standby = standby;
    this.out = out;
    CommandDone start = standby.state();
    long followedId = start.getStandby().getClusterId();
    long id = source.clusterId();
    if (id == standby.clusterId()) {
      throw new CtlException(
          "--from-cluster and --endpoints name the same cluster: set --from-cluster to the source");
    }
    if (followedId != 0 && followedId != id) {
      throw new CtlException(
          "the standby cluster follows cluster %x, but the source is cluster %x: %s"
              .formatted(followedId, id, DataComparison.ADVICE));
    }
    position = start.getStandby().toBuilder().clearTimeline().clearIndex().setClusterId(id);
    applied = start.getHeader().getRevision();
    sourceRevision = source.revision();
    if (applied > sourceRevision) {
      throw new CtlException(
          "the standby cluster has revision %d, but the source only %d: %s"
              .formatted(applied, sourceRevision, DataComparison.ADVICE));
    }
    watch = source.watch(applied + 1);
    compacted = source.compacted(1);
    checkGap(compacted, applied + 1);
    isInDoubt = !DataComparison.proveEqual(source, standby, applied);
    if (isInDoubt && followedId != id) {
      throw new CtlException(
          "the data can't be compared, because revision %d is compacted: %s"
              .formatted(applied, DataComparison.ADVICE));
    }
    receivedIntact = applied;
    omitsDeletions = source.omitsCompactedDeletions();
    auth = new AuthChanges(source, standby);
    if (followedId != id) {
      auth.distrustRevision();
    }
  }

  long applied() {
    return applied;
  }

  /** Prints the lag. */
  void reportLag() {
    report("The standby cluster is at revision %d of %d".formatted(applied, sourceRevision));
  }

  private void report(String line) {
    reportedNanos = System.nanoTime();
    out.println(line);
  }

  private boolean isReportDue() {
    return System.nanoTime() - reportedNanos > REPORT_NANOS;
  }

  /** Follows the source until the thread is interrupted. */
  void run() throws IOException, InterruptedException {
    catchUp();
    reportPoll();
    while (!Thread.currentThread().isInterrupted()) {
      if (step() && isReportDue()) {
        reportPoll();
      }
    }
  }

  /** Only a poll shows that the standby is up to date: the revision says nothing about leases, users and omitted events. */
  private void reportPoll() {
    if (isInDoubt) {
      report("The data can't be compared yet, because the source compacts it meanwhile");
    } else if (applied < sourceRevision) {
      reportLag();
    } else {
      report("The standby cluster is up to date at revision " + applied);
    }
  }

  /** Applies the next changes, and polls the source if that is due. Returns soon if there are none, and whether it has polled. */
  @CanIgnoreReturnValue
  boolean step() throws IOException, InterruptedException {
    applyEvents();
    boolean isPollDue = System.nanoTime() - polledNanos >= POLL_NANOS;
    if (isPollDue) {
      catchUp();
    }
    return isPollDue;
  }

  /** Copies all that the source has now: revisions, leases, users, roles, limits and the compaction. */
  void catchUp() throws IOException, InterruptedException {
    long now = System.currentTimeMillis();
    Optional<FollowedAuth> users = auth.poll();
    if (users.isPresent()) {
      apply(FollowedChanges.newBuilder().setAuth(users.get()));
    }
    Optional<LimitsRow> limits = source.limits();
    do {
      followTo(source.revision());
      compacted = source.compacted(compacted);
    } while (compacted > applied);
    isInDoubt |= omitsDeletions && compacted > receivedIntact;
    receivedIntact = applied;
    isInDoubt = isInDoubt && !DataComparison.proveEqual(source, standby, applied);
    copyLeases();
    // Copy only limits under which the source has answered this poll. A limit that blocks this
    // client would block it on the standby too, and its removal could never be copied.
    if (limits.isPresent() && !limits.equals(copiedLimits) && limits.equals(source.limits())) {
      apply(FollowedChanges.newBuilder().setLimits(limits.get()));
      copiedLimits = limits;
    }
    if (!isInDoubt) {
      position.setCompleteMillis(now).setCaughtUpMillis(now);
    }
    apply(FollowedChanges.newBuilder().setCompacted(compacted > 1 ? compacted : 0));
    polledNanos = System.nanoTime();
  }

  /** Catches up, and relies on no earlier comparison. Returns false if a compaction defers that of the keys to the next polls. */
  boolean verify() throws IOException, InterruptedException {
    auth.distrustRevision();
    isInDoubt = true;
    catchUp();
    return !isInDoubt;
  }

  /** Copies the last changes of a source that is blocked, including those that a poll may defer. */
  void finish() throws IOException, InterruptedException {
    auth.endPause();
    comparesAllTtls = true;
    catchUp();
    if (isInDoubt) {
      throw new CtlException(
          "the data can't be compared, because revision %d is compacted. The standby cluster isn't promoted: repeat the command"
              .formatted(applied));
    }
  }

  /** Opens the standby cluster for writes at its current revision, with a {@link LeaseHold} if it needs one. */
  void promote(boolean holdsLeases) throws IOException {
    FollowedChanges.Builder promotion = FollowedChanges.newBuilder().setPromoteAt(applied);
    if (holdsLeases) {
      promotion.addGrantedLeasesBuilder().setID(LeaseHold.ID).setTTL(LeaseHold.TTL.toSeconds());
    }
    apply(promotion);
  }

  private void followTo(long revision) throws IOException, InterruptedException {
    sourceRevision = Math.max(sourceRevision, revision);
    eventNanos = System.nanoTime();
    while (applied < revision) {
      if (isReportDue()) {
        reportLag();
      }
      if (omitsDeletions && System.nanoTime() - eventNanos > OMISSION_NANOS) {
        eventNanos = System.nanoTime();
        checkGap(source.compacted(compacted), applied);
      }
      applyEvents();
    }
  }

  private void applyEvents() throws IOException, InterruptedException {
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

  private void checkGap(long compacted, long compactedMax) {
    if (compacted > compactedMax) {
      throw new CtlException(
          "the source has compacted revision %d, but the standby cluster has only revision %d: restore it again from a new snapshot"
              .formatted(compacted, applied));
    }
  }

  private void checkWatch(WatchResponse response) {
    checkGap(response.getCompactRevision(), applied + 1);
    if (response.getCanceled() && !response.getCreated()) { // The users have changed.
      throw Status.UNAUTHENTICATED.withDescription(response.getCancelReason()).asRuntimeException();
    }
    if (response.getCanceled()) {
      throw new CtlException("the source refused the watch: " + response.getCancelReason());
    }
  }

  private void apply(FollowedChanges.Builder changes) throws IOException {
    addPendingLeases(changes);
    applied = standby.send(changes.setPosition(position).build()).getHeader().getRevision();
    eventNanos = System.nanoTime();
  }

  /** Grants a key's lease in the command that makes the key visible. Otherwise, a promotion could leave keys that never expire. */
  private void addPendingLeases(FollowedChanges.Builder changes) {
    if (changes.getRevisionsCount() > 0) {
      addLeasesOf(changes.getRevisionsList());
      leaseTtls.putAll(source.grantedTtls(Sets.difference(pendingLeases, leaseTtls.keySet())));
      pendingLeases.forEach(id ->
          changes
              .addGrantedLeasesBuilder()
              .setID(id)
              .setTTL(leaseTtls.getOrDefault(id, ENDED_TTL)));
      pendingLeases.clear();
    }
    addLeasesOf(changes.getStagedList());
  }

  private void addLeasesOf(List<FollowedRevision> pieces) {
    pieces.stream()
        .flatMap(revision -> revision.getEventsList().stream())
        .map(event -> event.getKv().getLease())
        .filter(id -> id != 0)
        .forEach(pendingLeases::add);
  }

  /** Copies grants and revocations of leases. Comparing the TTL of a lease that both clusters have takes two calls. */
  private void copyLeases() throws IOException {
    // List the standby's leases before the source's. Otherwise, a lease that another follower has
    // just copied would look revoked.
    Set<Long> ours = standby.leases();
    Set<Long> theirs = source.leases();
    FollowedChanges.Builder changes = FollowedChanges.newBuilder();
    Map<Long, Long> theirTtls =
        source.grantedTtls(
            comparesAllTtls
                ? theirs
                : Sets.union(Sets.difference(theirs, ours), nextToCompare(theirs)));
    leaseTtls.putAll(theirTtls);
    Map<Long, Long> ourTtls = standby.grantedTtls(Sets.intersection(theirTtls.keySet(), ours));
    for (Map.Entry<Long, Long> lease : theirTtls.entrySet()) {
      if (!lease.getValue().equals(ourTtls.get(lease.getKey()))) {
        changes.addGrantedLeases(Lease.newBuilder().setID(lease.getKey()).setTTL(lease.getValue()));
        applyIfFull(changes);
      }
    }
    ours.removeAll(theirs);
    for (long id : ours) {
      applyIfFull(changes.addRevokedLeases(id));
    }
    apply(changes);
    leaseTtls.keySet().retainAll(theirs);
    comparesAllTtls = false;
  }

  private Set<Long> nextToCompare(Set<Long> leases) {
    if (uncomparedTtls.isEmpty()) {
      uncomparedTtls.addAll(leases);
    }
    Set<Long> next = new TreeSet<>();
    while (next.size() < TTLS_PER_POLL && !uncomparedTtls.isEmpty()) {
      next.add(uncomparedTtls.remove());
    }
    return next;
  }

  private void applyIfFull(FollowedChanges.Builder leases) throws IOException {
    int count = leases.getGrantedLeasesCount() + leases.getRevokedLeasesCount();
    if (count >= FollowedBatch.BYTES / FollowedBatch.LEASE_BYTES) {
      apply(leases);
      leases.clear();
    }
  }
}
