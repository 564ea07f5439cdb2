package io.balsa.kv.simulator;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberAddResponse;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.SpaceReport;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.memory.GreedyWorkload;
import io.balsa.kv.simulator.memory.MemoryOracle;
import io.balsa.kv.simulator.oracle.LivenessOracle;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import org.junit.jupiter.api.Test;

final class LimitSeedsTest {
  @Test
  void greedyClientsWaitForMemoryAndReturnIt() {
    try (World world = new World(1)) {
      StoreRun run = new StoreRun(world, RunScope.FULL);
      run.add(new LivenessOracle(run));
      run.add(new MemoryOracle(run));
      run.add(new GreedyWorkload(run));
      run.execute();
      assertThat(world.reached()).containsKey("response waited for memory");
    }
  }

  /** The NOSPACE alarm of a member can reach the leader after that member's removal. */
  @Test
  void lateAlarmOfRemovedMemberIsCleared() {
    try (World world = new World(1)) {
      StoreRun run = new StoreRun(world, RunScope.FULL);
      run.add(new LivenessOracle(run));
      run.execute();
      SimClient client = run.cluster().clients().create("operator");
      MemberAddRequest add =
          MemberAddRequest.newBuilder().addPeerURLs("http://full:2380").setIsLearner(true).build();
      world.sleep(10 * SECOND);
      long id =
          run.<MemberAddResponse>served(client, Rpc.MEMBER_ADD, add).response().getMember().getID();
      run.served(client, Rpc.MEMBER_REMOVE, MemberRemoveRequest.newBuilder().setID(id).build());
      world.sleep(100 * MILLI);

      MemberContext leader =
          run.cluster().leader().flatMap(SimMember::engine).orElseThrow().context();
      SpaceReport.Builder report = SpaceReport.newBuilder().setMemberId(id).setFull(true);
      run.await(leader.router().propose(KvCommand.newBuilder().setSpaceReport(report)));
      world.sleep(5 * SECOND);

      assertThat(leader.state().alarms().active()).isEmpty();
    }
  }
}
