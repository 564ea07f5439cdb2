package io.balsa.kv.simulator.maintenance;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.snapshot.SnapshotException;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.model.EntryId;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Saves snapshots during the faults. At the end, restores one of them on a new machine, despite power
 * failures, starts a cluster from it, and compares its state with the history.
 */
public final class BackupWorkload implements Workload {
  private static final int RESTORE_CHANGES_MAX = 60;

  private final StoreRun run;
  private final SplittableRandom random;
  private final SimClient client;
  private final boolean usesRocksDb;
  private final Map<SimCall, Download> downloads = new HashMap<>();
  private @Nullable Backup chosen;

  public BackupWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.client = run.cluster().clients().create("backup");
    this.usesRocksDb = run.enables("rocksdb", 5);
    run.cluster()
        .clients()
        .observe(
            new CallOracle() {
              @Override
              public void onRequest(SimCall call, Message request) {
                Optional.ofNullable(downloads.get(call))
                    .ifPresent(download -> download.onRequest(call));
              }

              @Override
              public void onSend(SimCall call, Message response) {
                Optional.ofNullable(downloads.get(call))
                    .ifPresent(download -> download.onSend(call));
              }
            });
  }

  @Override
  public void start() {
    run.every(random.nextLong(SECOND, 3 * SECOND), this::save);
    // Also save backups during compactions. They remove the history in steps, and a backup may fall
    // between any two.
    run.cluster()
        .addListener(
            new MemberListener() {
              @Override
              public void onOpened(MemberProcess process, Engine engine) {
                engine
                    .context()
                    .state()
                    .addListener(
                        new ApplyListener() {
                          @Override
                          public void onCompacted(long revision) {
                            if (random.nextInt(8) == 0) {
                              run.after(random.nextLong(30 * MILLI), BackupWorkload.this::save);
                            }
                          }
                        });
              }
            });
  }

  private void save() {
    if (run.isStopping()) {
      return;
    }
    Download download = new Download();
    client.moveOn();
    SimCall call = client.open(Rpc.SNAPSHOT, download);
    downloads.put(call, download);
    call.send(SnapshotRequest.getDefaultInstance());
    call.halfClose();
    run.after(random.nextLong(random.nextInt(5) == 0 ? 5 * MILLI : 5 * SECOND), call::cancel);
  }

  @Override
  public void check() {
    Backup backup = chosen;
    if (backup == null) {
      return;
    }
    RestoredState expected = new RestoredState(run, backup);
    SimMembers site = new SimMembers(run.world());
    SimMember machine = site.create("restored");
    long bump = random.nextInt(4) == 0 ? 1000 : 0;
    site.addListener(
        new MemberListener() {
          @Override
          public void onOpened(MemberProcess process, Engine engine) {
            KvStateMachine state = engine.context().state();
            expected.check(state);
            while (state.compactStep()) {
              run.reach("restored in a compaction");
            }
            expected.check(state);
          }
        });
    if (random.nextBoolean()) {
      checkDamageIsRefused(machine, backup);
    }
    restore(machine, backup, bump);
    long clusterId = serve(machine);
    if (random.nextInt(4) == 0) {
      machine.wipe();
      restore(machine, backup, bump);
      run.check(
          serve(machine) != clusterId,
          RestoredState.PROPERTY,
          "a repeated restore returns to an earlier state under the same cluster id %x",
          clusterId);
    }
    run.reach("backup restored");
    if (usesRocksDb) {
      RocksRestore.check(run.world().newProcess("balsactl"), backup, expected);
    }
  }

  /** Runs a restored member until it is ready, and returns the cluster id that it shows to clients. */
  private long serve(SimMember machine) {
    MemberProcess process = machine.start(List.of());
    run.awaitNone(() ->
        machine.isReady()
            ? Optional.empty()
            : Optional.of("the restored member isn't ready: " + process.exited().getNow(null)));
    long clusterId = machine.engine().orElseThrow().context().router().header(0).getClusterId();
    machine.crash();
    return clusterId;
  }

  private void checkDamageIsRefused(SimMember machine, Backup backup) {
    byte[] file = backup.file().toByteArray();
    int offset = random.nextInt(file.length);
    while (file[offset] == 0) {
      offset = random.nextInt(file.length); // Most of a small file is padding.
    }
    file[offset] ^= (byte) (1 << random.nextInt(Byte.SIZE));
    // Sometimes truncate the file instead, but not at a multiple of 512 bytes: such an etcd
    // database is valid without its hash.
    byte[] damaged =
        random.nextInt(4) == 0 && offset % 512 != 0 ? Arrays.copyOf(file, offset) : file;
    Object outcome =
        run.await(
            machine
                .restore(damaged, false, List.of(machine))
                .handle(
                    (result, failure) -> failure == null ? result : KvException.unwrap(failure)));
    run.check(
        outcome instanceof SnapshotException && machine.identity().isEmpty(),
        RestoredState.PROPERTY,
        "damage at offset %d of %d leads to %s",
        offset,
        damaged.length,
        outcome);
  }

  /** Restores the backup, with a power failure at a random step. That must leave either a complete directory or none. */
  private void restore(SimMember machine, Backup backup, long bump) {
    byte[] file = backup.file().toByteArray();
    machine.disk().beforeChange(random.nextInt(2 * RESTORE_CHANGES_MAX), machine::losePower);
    CompletableFuture<?> first = machine.restore(file, false, List.of(machine), bump);
    run.await(first.handle((result, failure) -> true));
    machine.disk().heal();
    if (first.isCompletedExceptionally() && machine.identity().isEmpty()) {
      run.await(machine.restore(file, false, List.of(machine), bump));
    }
    machine.losePower();
  }

  private final class Download implements Receiver<SnapshotResponse> {

    private ByteString file = ByteString.EMPTY;
    private long revisionMin;
    private EntryId applied = EntryId.ZERO;
    private Optional<Backup.Accounts> accounts = Optional.empty();

    void onRequest(SimCall call) {
      revisionMin = run.cluster().history().revision();
      call.member().engine().ifPresent(engine -> applied = engine.context().state().lastApplied());
    }

    void onSend(SimCall call) {
      downloads.remove(call);
      call.member()
          .engine()
          .map(engine -> engine.context().state().events().currentRevision())
          .ifPresent(revision ->
              run.check(
                  revision >= revisionMin,
                  RestoredState.PROPERTY,
                  "%s saves revision %d, but the cluster had reached %d",
                  call,
                  revision,
                  revisionMin));
      accounts =
          call.member()
              .engine()
              .map(engine -> engine.context().state())
              .filter(state -> state.lastApplied().equals(applied))
              .map(Backup.Accounts::of);
    }

    @Override
    public void onResponse(SnapshotResponse response) {
      file = file.concat(response.getBlob());
    }

    @Override
    public void onClose(CallStatus status) {
      if (status.isOk() && (chosen == null || random.nextBoolean())) {
        chosen = new Backup(file, revisionMin, accounts);
      }
    }
  }
}
