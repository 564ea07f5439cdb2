package io.balsa.kv.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Snapshot;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RecoveringFollowersTest {
  private static final NodeId FOLLOWER = NodeId.of("b");

  private final RecoveringFollowers recovering = new RecoveringFollowers();

  @Test
  void followerRecoversFromItsFirstChunkUntilItHasCaughtUp() {
    assertThat(recovering.update(sent(0), Map.of(FOLLOWER, 1L), 90)).isFalse();
    assertThat(recovering.update(sent(0), Map.of(FOLLOWER, 1L), 100)).as("unreachable").isFalse();
    assertThat(recovering.update(sent(1), Map.of(FOLLOWER, 1L), 200)).isTrue();
    assertThat(recovering.update(List.of(), Map.of(FOLLOWER, 150L), 300)).isTrue();
    assertThat(recovering.update(List.of(), Map.of(FOLLOWER, 390L), 400)).isFalse();
    assertThat(recovering.update(sent(1), Map.of(), 500)).as("not the leader").isFalse();
  }

  private static List<Snapshot.Transfer> sent(long bytes) {
    return List.of(new Snapshot.Transfer(NodeId.of("a"), FOLLOWER, 0, bytes, 0));
  }
}
