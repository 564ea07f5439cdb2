package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Readers leave a follower that hears its leader and makes progress, but applies too slowly. */
@Tag("slow")
final class SlowFollowerTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);
  private final Map<String, RaftNode<?>> nodes = new HashMap<>();
  private String slow = "";

  @AfterEach
  void closeWorld() {
    world.close();
  }

  /** Returns the group of a client whose only seed is the slow follower. */
  private RaftGroup start() {
    servers.settings =
        (host, builder) ->
            builder
                .config(RaftConfig.DEFAULT)
                .group("g", directory -> Servers.Counter.runningAtNegatives(() -> pause(host)))
                .onOpen((group, node) -> nodes.put(host + group, node));
    servers.install();
    world.sleep(6 * World.SECOND);
    slow = Objects.requireNonNull(nodes.get("n1g")).status().isLeader() ? "n2" : "n1";
    return servers.connect(slow).group("g");
  }

  private void pause(String host) {
    if (host.equals(slow)) {
      world.sleep(400 * World.MILLI);
    }
  }

  @Test
  void subscriberKeepsUp() {
    List<Long> sums = new ArrayList<>();
    world.join(
        start()
            .events()
            .subscribe(event -> sums.add(-event.value().getLong(0)), () -> {})
            .started());
    for (int i = 0; i < 30; i++) {
      servers.add("g", -1);
      world.sleep(250 * World.MILLI);
    }
    assertThat(sums).isEqualTo(LongStream.rangeClosed(1, 30).boxed().toList());
  }

  @Test
  void queriesWaitOnlyOnce() {
    RaftGroup group = start();
    IntStream.range(0, 60).forEach(i -> servers.add("g", -1));
    for (int i = 0; i < 15; i++) {
      var read = group.query(ReadMode.LINEARIZABLE, Bytes.EMPTY);
      world.sleep((i == 0 ? 3 : 1) * World.SECOND);
      assertThat(read).isCompletedWithValue(Bytes.ofLong(-60));
    }
  }
}
