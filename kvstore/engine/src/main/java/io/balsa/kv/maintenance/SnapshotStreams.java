package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.call.StreamPump;
import io.balsa.kv.etcd.EtcdExport;
import io.balsa.kv.etcd.bbolt.BboltEncoder;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.MemberDirectory;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.PublishedState;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Sends snapshots to clients, with all writes that were acknowledged before the call. Snapshots have their own threads: a snapshot
 * reads all rows before its first message, and other reads shouldn't wait for this. Thread-safe.
 */
final class SnapshotStreams implements AutoCloseable {
  private static final int OPEN_MAX = 2;

  private final KvStateMachine state;
  private final MemberDirectory members;
  private final RequestRouter router;
  private final Supplier<DataOrigin> origin;

  /** One more thread than snapshots, so that a further request is refused at once. */
  private final Scheduler threads;

  private final OpenSnapshots snapshots;

  SnapshotStreams(MemberContext member) {
    this.members = member.members();
    this.state = member.state();
    this.router = member.router();
    this.origin = () -> member.origin().ofCopyFrom(member.node().identity().cluster());
    this.threads = Scheduler.ofThreads(member.runtime(), "kv-snapshot", OPEN_MAX + 1);
    this.snapshots =
        new OpenSnapshots(OPEN_MAX, member.runtime()::nanoTime, state.space()::removedBytes);
  }

  void send(StreamCall<SnapshotResponse> call) {
    StreamPump.send(call, threads, catchUp(), () -> snapshots.open(() -> open(call)), 0);
  }

  /** A member that lags or is cut off would otherwise send old data, which looks like a good backup and replaces the last one. */
  private CompletableFuture<Void> catchUp() {
    return router
        .readBarrier()
        .exceptionally(failure -> {
          if (KvException.unwrap(failure) instanceof KvException kv
              && kv.error() == KvError.TIMEOUT) {
            // After UNAVAILABLE, etcdctl would repeat the call forever, and show nothing.
            throw new CallException(
                Code.FAILED_PRECONDITION,
                "balsa: this member can't confirm with a majority that its data is current. Save the snapshot from another member."
                    + " If the majority is lost, stop this one and run 'balsactl snapshot export'");
          }
          throw new CompletionException(KvException.unwrap(failure));
        });
  }

  /** Ends open snapshots that waste disk space, by the rules of {@link OpenSnapshots#releaseSpace}. */
  void releaseSpace(boolean underPressure) {
    snapshots.releaseSpace(underPressure);
  }

  private SnapshotSource open(Call call) {
    PublishedState now = state.retain();
    try {
      BboltEncoder database =
          BboltEncoder.measure(
              EtcdExport.buckets(now, members.members(), origin.get()),
              () -> failIfCancelled(call));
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

  /** Ends open snapshots after the message that is being read. */
  @Override
  public void close() {
    threads.close();
  }
}
