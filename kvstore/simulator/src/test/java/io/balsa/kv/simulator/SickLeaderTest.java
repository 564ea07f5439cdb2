package io.balsa.kv.simulator;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.lease.KeepAlive;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.oracle.LivenessOracle;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Renewals while a queue of the leader is full, or its threads hang. */
@Tag("slow")
final class SickLeaderTest {
  private static final long LEASE = 7;

  private final World world = new World(1);
  private final StoreRun run = new StoreRun(world, RunScope.FULL);
  private SimMember leader;
  private SimClient client;

  @BeforeEach
  void grantLease() {
    run.add(new LivenessOracle(run));
    run.execute();
    leader = run.cluster().leader().orElseThrow();
    client = run.cluster().clients().create("holder").pin(leader);
    call(Rpc.LEASE_GRANT, LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3600));
  }

  @AfterEach
  void close() {
    world.close();
  }

  @Test
  void checkpointedLeaseIsRenewedWhileWritesFillTheBacklog() {
    assertThat(
            world.await(
                () -> context().state().leases().lookup(LEASE).orElseThrow().isCheckpointed(),
                400 * SECOND))
        .isTrue();
    for (SimMember member : run.cluster().running()) {
      stall(member, "kv-space"); // It would reset the limit.
      stall(member, "balsa-apply");
      member.engine().orElseThrow().context().node().limitLog(20_000);
    }
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFrom(new byte[1000])).build();
    for (int i = 0; i < 30; i++) {
      var _ = client.call(Rpc.PUT, put);
      world.sleep(100 * MILLI);
    }
    assertRenewed();
  }

  @Test
  void leaseOfAUserIsRenewedWhileTheReadThreadsHang() {
    for (String user : List.of("root", "holder")) {
      call(Rpc.USER_ADD, AuthUserAddRequest.newBuilder().setName(user).setPassword("secret"));
    }
    call(
        Rpc.USER_GRANT_ROLE, AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root"));
    call(Rpc.AUTH_ENABLE, AuthEnableRequest.newBuilder());
    client.user("holder", "secret").logIn(() -> {});
    world.sleep(SECOND);
    assertRenewed();

    stall(leader, "kv-read");
    assertRenewed();
  }

  private void assertRenewed() {
    long start = run.now();
    KeepAlive keepAlive = new KeepAlive(run, client);
    keepAlive.keep(LEASE);
    assertThat(world.await(() -> keepAlive.renewedNanos() >= start, 3 * SECOND)).isTrue();
    keepAlive.finish();
  }

  private MemberContext context() {
    return leader.engine().orElseThrow().context();
  }

  private void call(Rpc rpc, Message.Builder request) {
    assertThat(run.served(client, rpc, request.build()).isOk()).isTrue();
  }

  private static void stall(SimMember member, String lane) {
    member.process().orElseThrow().runtime().stall(lane, 60 * SECOND);
  }
}
