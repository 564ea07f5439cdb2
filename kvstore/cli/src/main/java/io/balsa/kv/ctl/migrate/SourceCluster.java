package io.balsa.kv.ctl.migrate;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.ctl.client.EtcdRelease;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.ScratchDirectory;
import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.lease.LeaseHold;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.admin.LimitsRow;
import io.balsa.kv.proto.admin.ListLimitsRequest;
import io.balsa.kv.proto.admin.ListLimitsResponse;
import io.balsa.kv.proto.admin.QuotaStatus;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.snapshot.SnapshotDownload;
import io.balsa.kv.state.rows.Alarm;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The cluster that a standby follows: etcd, or another Balsa cluster. All methods block. */
final class SourceCluster extends ClusterCalls {
  private final Invocation invocation;

  SourceCluster(StoreClient member, Invocation invocation) {
    super(member);
    this.invocation = invocation;
  }

  /** Watches all keys. The source splits responses that exceed its request limit. */
  WatchQueue watch(long fromRevision) {
    return member()
        .watchQueue(KeySpan.ALL.watch().setStartRevision(fromRevision).setFragment(true).build());
  }

  /** Returns the cluster's current revision. That of its status is lower if this member lags behind. */
  long revision() {
    return readAt(0);
  }

  /** Returns the compacted revision, or {@code known} if that revision is still readable. */
  long compacted(long known) throws InterruptedException {
    try {
      readAt(known);
      return known;
    } catch (StatusRuntimeException e) {
      if (!StoreErrors.is(e, KvError.COMPACTED)) {
        throw e;
      }
    }
    try (WatchQueue refused = watch(known)) { // Only a watch tells the revision cheaply.
      WatchResponse response = refused.poll(Duration.ofSeconds(5));
      if (response == null) {
        throw Status.DEADLINE_EXCEEDED
            .withDescription("the watch isn't answered")
            .asRuntimeException();
      }
      return Math.max(known, response.getCompactRevision());
    }
  }

  private long readAt(long revision) {
    return member()
        .kv()
        .range(
            RangeRequest.newBuilder()
                .setKey(KeySpan.ZERO)
                .setRevision(revision)
                .setCountOnly(true)
                .build())
        .getHeader()
        .getRevision();
  }

  /** Whether this member's watches lack the deletions of the compacted revision. */
  boolean omitsCompactedDeletions() {
    return EtcdRelease.omitsCompactedDeletions(member().status().getVersion());
  }

  /** The client URLs that the members advertise. */
  List<String> clientUrls() {
    return member().members().stream().flatMap(one -> one.getClientURLsList().stream()).toList();
  }

  /** Blocks all writes of clients, also after a restart. Reads and watches continue. */
  void block(Alarm handover) {
    var _ =
        member()
            .maintenance()
            .alarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setMemberID(handover.memberId())
                    .setAlarm(handover.type())
                    .build());
  }

  /** The alarms that {@link #block} has raised. */
  List<Alarm> handovers() {
    return member()
        .maintenance()
        .alarm(AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET).build())
        .getAlarmsList()
        .stream()
        .map(alarm -> new Alarm(alarm.getMemberID(), alarm.getAlarm(), Alarm.RaisedBy.OPERATOR))
        .filter(Alarm::isHandover)
        .toList();
  }

  /** Returns the rate limits and the quotas of prefixes; empty for etcd, which has none. */
  Optional<LimitsRow> limits() {
    try {
      ListLimitsResponse listed =
          member().admin().listLimits(ListLimitsRequest.getDefaultInstance());
      return Optional.of(
          LimitsRow.newBuilder()
              .addAllRates(listed.getRatesList())
              .addAllQuotas(listed.getQuotasList().stream().map(QuotaStatus::getQuota).toList())
              .build());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Whether {@link #block} has also ended the renewals of leases. In etcd, it doesn't. */
  boolean refusesRenewals() {
    try {
      var _ = await(member().renewLease(LeaseHold.ID));
      return false;
    } catch (StatusRuntimeException e) {
      return StoreErrors.is(e, KvError.CORRUPT_CLUSTER);
    }
  }

  /** All that the API shows of changes of users and roles: the {@link AuthVersion}, or on etcd 3.4 their names. */
  record AuthMark(Optional<AuthVersion> version, Set<String> users, Set<String> roles) {}

  AuthMark authMark() {
    try {
      return new AuthMark(Optional.of(authVersion()), Set.of(), Set.of());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw e;
      }
      return new AuthMark(Optional.empty(), users(), roles());
    }
  }

  /** Returns the users with their password hashes, which only a snapshot contains. It doesn't tell whose has changed, so all earlier tokens end. */
  FollowedAuth downloadAuth() throws IOException {
    try (ScratchDirectory scratch = ScratchDirectory.create(invocation.temporaryDirectory())) {
      Path file = scratch.path().resolve("snapshot.db");
      try (SnapshotDownload download = SnapshotDownload.to(file)) {
        Iterator<SnapshotResponse> chunks =
            member().maintenance().snapshot(SnapshotRequest.getDefaultInstance());
        while (chunks.hasNext()) {
          download.write(chunks.next().getBlob().asReadOnlyByteBuffer());
        }
        download.finish();
      }
      try (BboltFile database = BboltFile.open(file)) {
        return new EtcdDatabase(database).readAuth().asImported().toFollowed();
      }
    }
  }
}
