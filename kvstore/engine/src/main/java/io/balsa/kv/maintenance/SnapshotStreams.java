package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.call.StreamPump;
import io.balsa.kv.etcd.EtcdExport;
import io.balsa.kv.etcd.bbolt.BboltEncoder;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.SnapshotRequest.Format;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.request.MemberDirectory;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.snapshot.SnapshotEncoder;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.raft.spi.RaftRuntime;
import java.util.concurrent.CompletableFuture;

/**
 * Sends snapshots of the applied state to clients. Snapshots have their own threads: a snapshot in etcd's format reads all rows before its first
 * message, and other reads shouldn't wait for this. Thread-safe.
 */
final class SnapshotStreams implements AutoCloseable {
  private static final int OPEN_MAX = 2;

  private final KvStateMachine state;
  private final MemberDirectory members;

  /** One more thread than snapshots, so that a further request is refused at once. */
  private final Scheduler threads;

  private final OpenSnapshots snapshots;

  SnapshotStreams(RaftRuntime runtime, KvStateMachine state, MemberDirectory members) {
    this.threads = Scheduler.ofThreads(runtime, "kv-snapshot", OPEN_MAX + 1);
    this.snapshots = new OpenSnapshots(OPEN_MAX, runtime::nanoTime, state.space()::removedBytes);
    this.members = members;
    this.state = state;
  }

  /** @param self the cluster and the member that the snapshot names as its origin */
  void send(Format format, ResponseHeader self, StreamCall<SnapshotResponse> call) {
    StreamPump.send(
        call,
        threads,
        CompletableFuture.completedFuture(true),
        () -> snapshots.open(() -> open(format, self, call)),
        0);
  }

  /** See {@link OpenSnapshots#releaseSpace}. */
  void releaseSpace(boolean underPressure) {
    snapshots.releaseSpace(underPressure);
  }

  private SnapshotSource open(Format format, ResponseHeader self, Call call) {
    return switch (format) {
      case ETCD -> openEtcdDatabase(call);
      case BALSA -> openArchive(self);
      case UNRECOGNIZED ->
          throw new CallException(
              Code.INVALID_ARGUMENT,
              "unknown snapshot format: this server supports ETCD and BALSA");
    };
  }

  private SnapshotSource openEtcdDatabase(Call call) {
    PublishedState now = state.retain();
    try {
      BboltEncoder database =
          BboltEncoder.measure(
              EtcdExport.buckets(now, members.members()), () -> failIfCancelled(call));
      return new SnapshotSource(
          database.open(),
          database.bytes(),
          ServerVersion.CLUSTER_MINOR + ".0",
          now.snapshot()::close);
    } catch (RuntimeException e) {
      now.snapshot().close();
      throw e;
    }
  }

  private static void failIfCancelled(Call call) {
    if (call.isClosed()) {
      throw KvError.REQUEST_CANCELED.exception();
    }
  }

  private SnapshotSource openArchive(ResponseHeader self) {
    SnapshotEncoder.Origin origin =
        new SnapshotEncoder.Origin(self.getClusterId(), self.getMemberId(), ServerVersion.BALSA);
    SnapshotEncoder archive = new SnapshotEncoder(origin, state.backup());
    return new SnapshotSource(
        archive.open(), archive.bytes(), ServerVersion.STORAGE, archive::close);
  }

  /** Ends open snapshots after the message that is being read. */
  @Override
  public void close() {
    threads.close();
  }
}
