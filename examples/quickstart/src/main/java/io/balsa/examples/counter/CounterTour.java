package io.balsa.examples.counter;

import io.balsa.examples.readme.EmbeddingExample;
import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeId;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Runs three nodes in one process, stops the leader and restarts it. Checks the counter after every step. */
final class CounterTour {
  private static final Duration LEADER_DEADLINE = Duration.ofSeconds(20);
  private static final int ATTEMPTS_MAX = 20;

  /** A running node and its state machine. */
  private record Running(RaftNode<Long> node, Counter counter) {}

  private final PrintStream out;
  private final Map<NodeId, InetSocketAddress> addresses = new TreeMap<>();
  private final Map<NodeId, Running> running = new TreeMap<>();

  CounterTour(PrintStream out) {
    this.out = out;
  }

  void run() {
    Path dir = Trees.temporary("balsa-counter-");
    try {
      run(dir);
    } finally {
      running.values().forEach(one -> one.node().close());
      Trees.delete(dir);
    }
  }

  private void run(Path dir) {
    List<Integer> ports = FreePorts.take(3);
    for (int i = 0; i < ports.size(); i++) {
      addresses.put(NodeId.of("n" + (i + 1)), new InetSocketAddress("127.0.0.1", ports.get(i)));
    }
    addresses.keySet().forEach(self -> start(self, dir));
    node(NodeId.of("n1")).bootstrap();
    NodeId leader = awaitAgreement();
    out.println(leader + " is the leader");
    addresses.keySet().forEach(self -> add(self, 5));
    expect(15);

    stop(leader);
    NodeId successor = awaitAgreement();
    out.println(successor + " is the leader");
    add(successor, 10);
    expect(25);

    start(leader, dir);
    awaitAgreement();
    expect(25);
    add(leader, 100);
    expect(125);
  }

  private void start(NodeId self, Path dir) {
    Counter counter = new Counter();
    RaftNode<Long> node =
        EmbeddingExample.start(counter, self, addresses, dir.resolve(self.value()));
    running.put(self, new Running(node, counter));
    out.println(self + " is running");
  }

  private RaftNode<Long> node(NodeId self) {
    Running one = running.get(self);
    if (one == null) {
      throw new IllegalArgumentException(self + " isn't running");
    }
    return one.node();
  }

  private void stop(NodeId self) {
    node(self).close();
    running.remove(self);
    out.println(self + " has stopped");
  }

  /** Adds the amount. Retries only after a rejection, because any other retry could add the amount twice. */
  private void add(NodeId self, long amount) {
    for (int attempt = 1; ; attempt++) {
      Outcome<Long> outcome = EmbeddingExample.add(node(self), amount);
      if (outcome instanceof Outcome.Committed<Long> committed) {
        out.println(self + " adds " + amount + ": counter = " + committed.result());
        return;
      }
      if (outcome instanceof Outcome.Unknown<Long> || attempt == ATTEMPTS_MAX) {
        throw new HarnessException(self + " failed to add " + amount + ": " + outcome);
      }
      awaitAgreement();
    }
  }

  /** Reads the counter through every running node. */
  private void expect(long value) {
    running.forEach(
        (self, one) -> {
          long read = EmbeddingExample.read(one.node(), one.counter());
          if (read != value) {
            throw new HarnessException(self + " read " + read + ", expected " + value);
          }
        });
    out.println("all nodes read " + value);
  }

  /** Waits until all running nodes report the same running leader, and returns it. */
  private NodeId awaitAgreement() {
    if (!Await.holds(LEADER_DEADLINE, () -> leaders().size() == 1)) {
      List<String> statuses =
          running.values().stream().map(one -> "" + one.node().status()).toList();
      throw new HarnessException(
          "the nodes didn't agree on a leader: " + String.join(", ", statuses));
    }
    return leaders().stream().findFirst().orElseGet(this::awaitAgreement);
  }

  /** Returns the leaders that the nodes report; empty if any node reports no leader or a stopped leader. */
  private Set<NodeId> leaders() {
    Set<NodeId> leaders = new TreeSet<>();
    for (Running one : running.values()) {
      Optional<NodeId> leader = one.node().status().leader().filter(running::containsKey);
      if (leader.isEmpty()) {
        return Set.of();
      }
      leaders.add(leader.get());
    }
    return leaders;
  }
}
