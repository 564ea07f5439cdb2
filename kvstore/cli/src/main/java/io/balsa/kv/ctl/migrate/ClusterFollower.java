package io.balsa.kv.ctl.migrate;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.FollowedRevision;
import io.balsa.kv.proto.command.StandbyPosition;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/** Follows a running cluster that may disappear at any time, and therefore polls all that a watch doesn't report. */
final class ClusterFollower {
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The TTL of a lease that has already ended on the source, in seconds. */
  private static final long ENDED_TTL = 2;

  private final SourceCluster source;
  private final MigrationSession session;
  private final StandbyPosition.Builder position;
  private final Map<Long, Long> leaseTtls = new HashMap<>();

  /** The leases of the keys that are sent but not yet visible. */
  private final Set<Long> pendingLeases = new TreeSet<>();

  private long compacted = 1;
  private long polledNanos = System.nanoTime() - POLL_NANOS;

  /** @throws MigrationException unless the source continues the history of the standby cluster */
  ClusterFollower(SourceCluster source, StandbyPosition start, MigrationSession session)
      throws IOException, InterruptedException {
    this.source = source;
    this.session = session;
    long id = source.status().getHeader().getClusterId();
    if (start.getClusterId() != 0 && start.getClusterId() != id) {
      throw new MigrationException(
          "the standby cluster follows cluster %x, but the source is cluster %x: check the URLs, or restore the standby cluster again from this source"
              .formatted(start.getClusterId(), id));
    }
    compacted = source.compacted(compacted);
    session.checkGap(compacted);
    if (!isProvenEqual() && start.getClusterId() != id) {
      throw new MigrationException(
          "the histories can't be compared, because one of them was compacted: write a key on the source, and restore the standby cluster again from a new snapshot");
    }
    this.position = start.toBuilder().clearTimeline().clearIndex().setClusterId(id);
    session.amendBy(this::amend);
    session.copyLeases(true);
  }

  private boolean isProvenEqual() throws IOException {
    try {
      return session.compareData();
    } catch (StatusRuntimeException e) {
      if (StoreErrors.is(e, KvError.COMPACTED)) {
        return false;
      }
      throw e;
    }
  }

  /** Grants a key's lease in the command that shows the key. Otherwise, a promotion could leave keys that never expire. */
  private void amend(FollowedChanges.Builder changes) {
    changes.setPosition(position);
    if (changes.getRevisionsCount() > 0) {
      addLeasesOf(changes.getRevisionsList());
      pendingLeases.forEach(id -> changes.addGrantedLeasesBuilder().setID(id).setTTL(ttlOf(id)));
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

  private long ttlOf(long lease) {
    if (!leaseTtls.containsKey(lease)) {
      source.grantedTtl(lease).ifPresent(ttl -> leaseTtls.put(lease, ttl));
    }
    return leaseTtls.getOrDefault(lease, ENDED_TTL);
  }

  /** Copies leases, users, roles and the compaction, if that is due. */
  void poll() throws IOException, InterruptedException {
    if (System.nanoTime() - polledNanos < POLL_NANOS) {
      return;
    }
    long now = System.currentTimeMillis();
    compacted = source.compacted(compacted);
    session.copyAuth();
    session.followTo(source.revision());
    leaseTtls.keySet().retainAll(session.copyLeases(false));
    position.setCompleteMillis(now).setCaughtUpMillis(now);
    session.apply(FollowedChanges.newBuilder().setCompacted(compacted > 1 ? compacted : 0));
    polledNanos = System.nanoTime();
  }
}
