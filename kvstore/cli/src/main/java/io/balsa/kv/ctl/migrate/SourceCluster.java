package io.balsa.kv.ctl.migrate;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.snapshot.SnapshotDownload;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;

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

  /** Returns the cluster's current revision. That of {@link #status} is lower if this member lags behind. */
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
      return response == null ? known : Math.max(known, response.getCompactRevision());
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

  StatusResponse status() {
    return member().status();
  }

  /**
   * Blocks all writes of clients, also after a restart. etcd refuses them while a CORRUPT alarm is active. Reads and watches
   * continue.
   */
  void blockWrites() {
    var _ =
        member()
            .maintenance()
            .alarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setAlarm(AlarmType.CORRUPT)
                    .build());
  }

  /** Whether {@link #blockWrites} was called before. */
  boolean isBlocked() {
    return member()
        .maintenance()
        .alarm(AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET).build())
        .getAlarmsList()
        .stream()
        .anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
  }

  /** Returns the users with their password hashes, which only a snapshot contains. */
  FollowedAuth downloadAuth() throws IOException {
    Path file = Files.createTempFile(invocation.temporaryDirectory(), "balsactl-", ".db");
    try {
      try (SnapshotDownload download = SnapshotDownload.to(file)) {
        Iterator<SnapshotResponse> chunks =
            member().maintenance().snapshot(SnapshotRequest.getDefaultInstance());
        while (chunks.hasNext()) {
          download.write(chunks.next().getBlob().asReadOnlyByteBuffer());
        }
        download.finish();
      }
      try (BboltFile database = BboltFile.open(file)) {
        return new EtcdDatabase(database).readAuth().toFollowed();
      }
    } finally {
      Files.deleteIfExists(file);
    }
  }
}
