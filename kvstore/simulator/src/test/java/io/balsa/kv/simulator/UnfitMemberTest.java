package io.balsa.kv.simulator;

import static io.balsa.raft.testkit.world.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.LockResponse;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.lease.KeepAlive;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.oracle.FitnessOracle;
import io.balsa.kv.simulator.oracle.LivenessOracle;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what clients get from a follower that is unfit to serve. */
@Tag("slow")
final class UnfitMemberTest {
  private static final Duration PATIENT = Duration.ofMinutes(1);
  private static final String STUCK_BY_SLOW_DISK = "slow disk makes a member stuck";

  private final World world = new World(1);
  private final StoreRun run = new StoreRun(world, RunScope.FULL);
  private SimMember follower;
  private SimClient atLeader;
  private SimClient atFollower;

  @BeforeEach
  void start() {
    run.add(new LivenessOracle(run));
    run.execute();
    SimMember leader = run.cluster().leader().orElseThrow();
    follower =
        run.cluster().running().stream()
            .filter(member -> !member.equals(leader))
            .findFirst()
            .orElseThrow();
    atLeader = run.cluster().clients().create("lucky").pin(leader);
    atFollower = run.cluster().clients().create("unlucky").pin(follower);
  }

  @AfterEach
  void close() {
    world.close();
  }

  @ParameterizedTest
  @EnumSource
  void onlyAStuckMemberLetsItsClientsGo(FitnessOracle.Trouble trouble) {
    new FitnessOracle(run).check(trouble);

    assertThat(world.reached()).doesNotContainKey(STUCK_BY_SLOW_DISK);
  }

  @Test
  void memberThatIsStuckAmongSlowOnesLetsItsClientsGo() {
    run.after(SECOND, () -> follower.disk().slowDown(12 * SECOND, 12 * SECOND));
    run.after(14 * SECOND, follower.disk()::heal);

    new FitnessOracle(run).check(FitnessOracle.Trouble.ALL_DISKS_SLOW);

    assertThat(world.reached()).containsKey(STUCK_BY_SLOW_DISK);
  }

  @Test
  void waitingLockCallEndsAndBlocksNoOtherClient() {
    grant(1);
    grant(2);
    grant(3);
    Reply<LockResponse> held = run.served(atLeader, Rpc.LOCK, lock(1));
    CompletableFuture<Reply<LockResponse>> waiting = atFollower.call(Rpc.LOCK, lock(2), PATIENT);
    world.sleep(SECOND);

    fillDisk();

    assertThat(run.await(waiting).is(KvError.CALL_ABANDONED)).isTrue();
    run.served(
        atLeader, Rpc.UNLOCK, UnlockRequest.newBuilder().setKey(held.response().getKey()).build());
    run.served(atLeader, Rpc.LOCK, lock(3));
  }

  @Test
  void unfitMemberForwardsRenewalsAndSaysWhatIsWrong() {
    grant(1);
    fillDisk();

    KeepAlive keepAlive = new KeepAlive(run, atFollower);
    keepAlive.keep(1);
    assertThat(world.await(() -> keepAlive.renewedNanos() > 0, 2 * SECOND)).isTrue();
    Reply<StatusResponse> status =
        run.served(atFollower, Rpc.STATUS, StatusRequest.getDefaultInstance());
    assertThat(status.response().getErrorsList())
        .singleElement()
        .asString()
        .contains("its disk is full");
  }

  @Test
  void renewalsLeaveTheirOldConnectionLongAfterARecovery() {
    SimCall old = atFollower.open(Rpc.LEASE_KEEP_ALIVE, new KeepAlive(run, atFollower));
    fillDisk();
    follower.disk().heal();
    world.sleep(120 * SECOND);
    SimCall recent = atFollower.open(Rpc.LEASE_KEEP_ALIVE, new KeepAlive(run, atFollower));
    assertThat(old.isOpen()).as("while the client may still back off").isTrue();

    world.sleep(60 * SECOND);

    assertThat(old.isOpen()).isFalse();
    assertThat(recent.isOpen()).isTrue();
  }

  @Test
  void lastMemberServesWhatItCan() {
    fillDisk();

    run.cluster().running().stream()
        .filter(member -> !member.equals(follower))
        .forEach(run.cluster()::retire);
    world.sleep(8 * SECOND);

    assertThat(readLocally().isOk()).isTrue();
  }

  private void fillDisk() {
    follower.disk().fillCopyOnWrite(600 * SECOND);
    grant(99);
    world.sleep(4 * SECOND);
    assertThat(readLocally().is(KvError.NOT_READY)).isTrue();
  }

  private Reply<Message> readLocally() {
    return run.await(
        atFollower.call(Rpc.RANGE, KeySpan.of("k").range().setSerializable(true).build()));
  }

  private void grant(long lease) {
    run.served(
        atLeader, Rpc.LEASE_GRANT, LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
  }

  private static LockRequest lock(long lease) {
    return LockRequest.newBuilder().setName(ByteString.copyFromUtf8("job")).setLease(lease).build();
  }
}
