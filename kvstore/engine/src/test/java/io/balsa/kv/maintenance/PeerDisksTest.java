package io.balsa.kv.maintenance;

import static io.balsa.kv.proto.peer.DiskReport.Space.CRITICAL;
import static io.balsa.kv.proto.peer.DiskReport.Space.HAS_ROOM;
import static io.balsa.kv.proto.peer.DiskReport.Space.SHORT;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.peer.DiskReport.Space;
import io.balsa.kv.request.LoopbackNetwork;
import io.balsa.kv.request.PeerCalls;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests when members refuse writes, with nearly full disks and broken links. The first member is the leader. */
final class PeerDisksTest {
  private record Member(NodeId id, LoopbackNetwork network, PeerDisks disks, Space space) {}

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final List<Member> members = new ArrayList<>();

  @Test
  void brokenLinkBetweenFollowersRefusesNothing() {
    start(HAS_ROOM, HAS_ROOM, CRITICAL);

    disconnect(1, 2);

    assertThat(refusals()).containsExactly(false, false, false);
  }

  @Test
  void allMembersRefuseIfTheLeaderReachesOnlyACriticalDisk() {
    start(HAS_ROOM, HAS_ROOM, CRITICAL);

    disconnect(0, 1);

    assertThat(refusals()).containsExactly(true, true, true);
  }

  @Test
  void criticalDiskOfAStoppedMemberLeavesTheOtherReservesUsable() {
    start(HAS_ROOM, HAS_ROOM, SHORT, HAS_ROOM, CRITICAL);

    for (int running = 0; running < 3; running++) {
      disconnect(running, 3);
      disconnect(running, 4);
    }

    assertThat(refusals()).startsWith(false, false, false);
  }

  private void start(Space... spaces) {
    for (Space space : spaces) {
      MemberId id = new MemberId(members.size() + 1);
      var network = new LoopbackNetwork(runtime.lane("timers"), id.toNodeId(), new HashMap<>());
      var disks = new PeerDisks(id, new PeerCalls(network));
      for (Member other : members) {
        network.handlers().putAll(other.network().handlers());
        other.network().handlers().putAll(network.handlers());
      }
      members.add(new Member(id.toNodeId(), network, disks, space));
    }
    assertThat(refusals()).containsOnly(false);
  }

  private void disconnect(int one, int other) {
    members.get(one).network().remove(members.get(other).id());
    members.get(other).network().remove(members.get(one).id());
  }

  /** Exchanges reports until they are stable, and returns for each member whether it refuses writes. */
  private List<Boolean> refusals() {
    Membership voters = Membership.ofVoters(members.stream().map(Member::id).toList());
    Optional<NodeId> leader = Optional.of(members.get(0).id());
    for (int round = 0; round < 3; round++) {
      members.forEach(member -> member.disks().update(voters, leader, member.space()));
    }
    return members.stream().map(member -> member.disks().isExhausted(voters)).toList();
  }
}
