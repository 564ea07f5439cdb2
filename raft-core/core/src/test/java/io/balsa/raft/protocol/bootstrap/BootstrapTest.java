package io.balsa.raft.protocol.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.identity.DirectoryStateCodec;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Random runs in which hosts restart and bootstrap at any time, and receive any state that was ever sent. */
@Tag("slow")
final class BootstrapTest {
  private static final SortedSet<NodeId> HOSTS =
      new TreeSet<>(List.of(NodeId.of("a"), NodeId.of("b"), NodeId.of("c")));

  @ParameterizedTest
  @EnumSource
  void allHostsJoinTheSameCluster(BootstrapQuorum quorum) {
    for (int seed = 0; seed < 2_000; seed++) {
      Run run = new Run(seed, quorum);
      for (int step = 0; step < 150; step++) {
        run.disturb();
      }
      run.heal();
      assertThat(run.decisions).as("seed %d", seed).hasSize(1);
      assertThat(run.hosts).as("seed %d", seed).allMatch(host -> host.state.isDecided());
    }
  }

  private static final class Run {
    final SplittableRandom random;
    final RaftConfig config;
    final List<Host> hosts = new ArrayList<>();
    final List<DirectoryState> sent = new ArrayList<>();
    final Set<Cluster> decisions = new HashSet<>();
    long now;

    Run(int seed, BootstrapQuorum quorum) {
      random = new SplittableRandom(seed);
      config = RaftConfig.builder().bootstrapQuorum(quorum).build();
      HOSTS.forEach(id -> hosts.add(new Host(id)));
      hosts.get(0).begin();
    }

    void disturb() {
      Host host = hosts.get(random.nextInt(hosts.size()));
      switch (random.nextInt(30)) {
        case 0, 1 -> host.begin();
        case 2 -> host.restart();
        case 3, 4, 5, 6 -> now += random.nextLong(2 * config.electionTimeoutNanos());
        default -> {
          DirectoryState state =
              sent.get(sent.size() - 1 - random.nextInt(Math.min(sent.size(), 6)));
          // Withholds decisions, because adopting one would hide a conflicting second decision.
          if (!state.isDecided()) {
            host.receive(state);
          }
        }
      }
    }

    void heal() {
      for (int round = 0; round < 100; round++) {
        now += config.heartbeatIntervalNanos();
        hosts.forEach(to -> hosts.forEach(from -> to.receive(from.state)));
      }
    }

    private final class Host {
      DirectoryState state;
      Bootstrap bootstrap = new Bootstrap(config, random, () -> 0, now);

      Host(NodeId id) {
        state = DirectoryState.unused(id, Bootstrap.newId(random), 0);
      }

      void begin() {
        store(Bootstrap.begin(state, HOSTS));
      }

      void restart() {
        bootstrap = new Bootstrap(config, random, () -> 0, now);
      }

      void receive(DirectoryState peer) {
        if (!state.isDecided() && !peer.node().equals(state.node())) {
          bootstrap.onIntroduction(peer, now);
          store(bootstrap.next(state, now));
        }
      }

      private void store(DirectoryState next) {
        if (!next.equals(state)) {
          state = DirectoryStateCodec.decode(DirectoryStateCodec.encode(next));
          sent.add(state);
          state.cluster().ifPresent(decisions::add);
        }
      }
    }
  }
}
