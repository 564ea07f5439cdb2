package io.balsa.kv.simulator.standby;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.etcd.EtcdExport;
import io.balsa.kv.etcd.bbolt.BboltEncoder;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.snapshot.SnapshotHash;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.testkit.world.World;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.SplittableRandom;

/** The cluster that is migrated: a state machine that applies random commands, without Raft or faults. */
final class Source {
  static final String PREFIX = "source/";

  private static final long FIRST_LEASE = 0x201;
  private static final int LEASES = 3;
  private static final int KEYS = 5;

  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final History history;
  private final SplittableRandom random;
  private boolean isBlocked;

  /**
   * The last applied index. It starts above the standby's indexes, because the lease ledger tells two grants of one id apart by
   * their index.
   */
  private long index = 1_000_000;

  Source(World world) {
    this.history = new History(world);
    this.random = world.random("source");
    history.follow("source", state);
  }

  History history() {
    return history;
  }

  List<LeaseRecord> leases() {
    return state.leases().all();
  }

  boolean hasKeys(long lease) {
    return !state.leases().keys(lease, ResultMemory.UNLIMITED).isEmpty();
  }

  FollowedAuth auth() {
    return state.auth().toFollowed();
  }

  /** Ends all changes, as the alarm of {@code balsactl standby promote --planned} does. */
  void block() {
    isBlocked = true;
  }

  boolean isBlocked() {
    return isBlocked;
  }

  long anyLease() {
    return FIRST_LEASE + random.nextInt(LEASES);
  }

  void change(int commands) {
    for (int i = 0; i < commands && !isBlocked; i++) {
      var _ = state.apply(new EntryId(1, ++index), CommandCodec.encode(command()));
    }
  }

  private KvCommand.Builder command() {
    KvCommand.Builder command = KvCommand.newBuilder();
    String key = PREFIX + random.nextInt(KEYS);
    return switch (random.nextInt(12)) {
      case 0, 1, 2 ->
          command.setLeaseGrant(
              LeaseGrantRequest.newBuilder().setID(anyLease()).setTTL(random.nextInt(1, 3)));
      case 3 -> command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(anyLease()));
      case 4 ->
          command.setDeleteRange(KeySpan.ofPrefix(random.nextInt(4) == 0 ? PREFIX : key).delete());
      case 5 ->
          command.setRoleAdd(
              AuthRoleAddRequest.newBuilder().setName("role" + state.auth().revision()));
      case 6 ->
          command.setTxn(
              TxnRequest.newBuilder()
                  .addSuccess(RequestOp.newBuilder().setRequestPut(put(key + "b")))
                  .addSuccess(RequestOp.newBuilder().setRequestPut(put(key))));
      default -> command.setPut(put(key));
    };
  }

  private PutRequest.Builder put(String key) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8("v" + history.revision()))
        .setLease(random.nextInt(3) == 0 ? 0 : anyLease());
  }

  /** Returns the file that {@code snapshot save} would write. */
  byte[] snapshot() {
    PublishedState now = state.retain();
    try (var _ = now.snapshot();
        InputStream in =
            BboltEncoder.measure(EtcdExport.buckets(now, List.of(), DataOrigin.UNDATED), () -> {})
                .open()) {
      ByteArrayOutputStream file = new ByteArrayOutputStream();
      in.transferTo(file);
      file.write(SnapshotHash.newDigest().digest(file.toByteArray()));
      return file.toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
