package io.balsa.raft.testkit.world;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Packets and connections on a network that loses, duplicates and reorders. */
final class SimNetworkTest {
  private static final List<Integer> NUMBERS = IntStream.range(0, 50).boxed().toList();

  private final World world = new World(1);
  private final SimNetwork network =
      new SimNetwork(world, new SimNetwork.Quality(World.MILLI, true, 0.2, 0.2, 0, 0));
  private final SimProcess a = world.newProcess("a");
  private final SimProcess b = world.newProcess("b");
  private final List<Object> received = new ArrayList<>();
  private final SimConnection connection =
      new SimConnection(
          network, a, b, () -> received.add("reset a"), () -> received.add("reset b"));

  @Test
  void packetsAreLostAndDuplicated() {
    network.setCalm(false);
    NUMBERS.forEach(n -> network.send(a, "b", 1, () -> received.add(n)));
    world.sleep(World.SECOND);

    assertThat(Set.copyOf(received))
        .hasSizeLessThan(NUMBERS.size())
        .hasSizeLessThan(received.size());
  }

  @Test
  void connectionDeliversInOrderAfterCutOfOneDirection() {
    network.setCalm(false);
    network.cut(List.of(new Link("a", "b")), 2 * World.SECOND);
    NUMBERS.forEach(n -> connection.toServer(() -> received.add(n)));
    connection.toClient(() -> received.add("back"));
    world.sleep(World.SECOND);
    assertThat(received).containsExactly("back");

    received.clear();
    world.sleep(2 * World.SECOND);
    assertThat(received).isEqualTo(NUMBERS);
  }

  @Test
  void crashedProcessSendsNothingButReset() {
    b.crash();
    connection.toClient(() -> received.add("message"));
    network.send(b, "a", 1, () -> received.add("packet"));
    world.sleep(World.SECOND);

    assertThat(received).containsExactly("reset a");
  }
}
