package io.balsa.examples.counter;

import io.balsa.examples.readme.EmbeddingExample;
import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.examples.readme.TlsExample;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeId;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Runs one of the three nodes in the foreground. Reads numbers from standard input and adds them to the counter. */
final class CounterNode {
  private static final Map<NodeId, InetSocketAddress> ADDRESSES =
      new TreeMap<>(
          Map.of(
              NodeId.of("n1"), new InetSocketAddress("127.0.0.1", 7001),
              NodeId.of("n2"), new InetSocketAddress("127.0.0.1", 7002),
              NodeId.of("n3"), new InetSocketAddress("127.0.0.1", 7003)));

  private final PrintStream out;

  CounterNode(PrintStream out) {
    this.out = out;
  }

  /**
   * @param certificates the directory with the certificates; empty for connections without TLS
   * @param bootstraps whether to bootstrap a new cluster of the three nodes
   */
  void run(String name, Optional<Path> certificates, boolean bootstraps) {
    if (ADDRESSES.keySet().stream().noneMatch(id -> id.value().equals(name))) {
      throw new HarnessException("unknown node " + name + "; nodes: " + ADDRESSES.keySet());
    }
    NodeId self = NodeId.of(name);
    Path data = Trees.repository().resolve(".balsa/counter").resolve(name);
    Counter counter = new Counter();
    RaftNode<Long> node =
        certificates
            .map(files -> TlsExample.start(counter, self, ADDRESSES, data, files))
            .orElseGet(() -> EmbeddingExample.start(counter, self, ADDRESSES, data));
    Runtime.getRuntime().addShutdownHook(new Thread(node::close, "close-node"));
    node.addListener(this::printStatus);
    if (bootstraps) {
      node.bootstrap();
    } else if (node.identity().cluster() == 0) {
      out.println("Waiting for the cluster. To create a new one, start one node with --bootstrap.");
    }
    out.println("Type a number to add it, or Ctrl-C to stop. Data directory: " + data);
    addTyped(node);
    // Standard input has ended. Keep the node running, so that it still counts towards the
    // majority.
    node.stopped().join();
  }

  private void addTyped(RaftNode<Long> node) {
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        add(node, line.strip());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void add(RaftNode<Long> node, String typed) {
    if (!typed.matches("-?\\d{1,9}")) {
      out.println("enter a number of at most 9 digits");
      return;
    }
    Outcome<Long> outcome = EmbeddingExample.add(node, Long.parseLong(typed));
    switch (outcome) {
      case Outcome.Committed<Long> committed ->
          out.println("counter = " + committed.result() + " (entry " + committed.id() + ")");
      case Outcome.Refused<Long> refused -> out.println("not added: " + refused.reason());
      case Outcome.Rejected<Long> rejected ->
          out.println("not added: " + rejected.reason().explanation());
      case Outcome.Unknown<Long> _ ->
          out.println(
              "outcome unknown: the number may still be added; check the counter before you retry");
    }
  }

  private void printStatus(NodeStatus status) {
    String leader = status.leader().map(id -> "the leader is " + id).orElse("no leader");
    out.println("term " + status.term() + ": " + leader);
  }
}
