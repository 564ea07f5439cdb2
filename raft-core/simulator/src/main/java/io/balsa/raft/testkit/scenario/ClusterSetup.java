package io.balsa.raft.testkit.scenario;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.CoreConfig;
import io.balsa.raft.testkit.invariant.LogImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The arguments of the command {@code cluster}. */
record ClusterSetup(Command command, long electionNanos, long heartbeatNanos) {

  static ClusterSetup of(Command command) {
    return new ClusterSetup(
        command,
        nanos(command.option("election").orElse("1s")),
        nanos(command.option("heartbeat").orElse("100ms")));
  }

  static long nanos(String duration) {
    return Duration.parse("PT" + asIsoSeconds(duration)).toNanos();
  }

  private static String asIsoSeconds(String duration) {
    return duration.endsWith("ms")
        ? Double.parseDouble(duration.substring(0, duration.length() - 2)) / 1000 + "S"
        : duration;
  }

  ScenarioCluster create() {
    ScenarioCluster cluster = new ScenarioCluster();
    Membership membership =
        new Membership(nodes("voters"), new TreeSet<>(), nodes("learners"))
            .withPriorities(command.numbers("priorities"))
            .withWitnesses(nodes("witnesses"));
    long seed = 1;
    SortedMap<NodeId, Long> founders = new TreeMap<>();
    membership.members().forEach(node -> founders.put(node, ScenarioNode.FIRST_DIRECTORY));
    founders.keySet().removeAll(nodes("late"));
    for (NodeId node : membership.members()) {
      cluster.add(
          new ScenarioNode(cluster, config(node), seed++, durableLog(node, membership), founders));
    }
    for (NodeId node : nodes("spares")) {
      LogImage emptyLog = new LogImage(SnapshotMeta.NONE);
      cluster.add(new ScenarioNode(cluster, config(node), seed++, emptyLog, founders));
    }
    return cluster;
  }

  private CoreConfig config(NodeId node) {
    RaftConfig settings =
        RaftConfig.builder()
            .electionTimeout(Duration.ofNanos(electionNanos))
            .heartbeatInterval(Duration.ofNanos(heartbeatNanos))
            .appendEntriesMax(number("entries", 64))
            .appendBytesMax(number("entries-bytes", 1 << 20))
            .inflightAppendsMax(number("inflight", 8))
            .inflightBytesMax(number("inflight-bytes", 1 << 20))
            .uncommittedBytesMax(number("uncommitted", 1 << 20))
            .commandBytesMax(number("command", 1 << 16))
            .leaseClockDriftPpm(number("lease-drift", 0))
            .quiesceAfter(
                Duration.ofNanos(command.option("quiesce").map(ClusterSetup::nanos).orElse(0L)))
            .refillEmptyDirectory(!command.hasWord("no-refill"))
            .buildUnchecked();
    return new CoreConfig(node, GroupId.DEFAULT, settings, nodes("witnesses").contains(node), 0);
  }

  private LogImage durableLog(NodeId node, Membership membership) {
    LogImage durableLog = new LogImage(SnapshotMeta.initial(membership));
    List<Entry> entries = entries(node);
    long lastTerm = entries.isEmpty() ? 0 : entries.get(entries.size() - 1).term();
    long term = number("term", Math.toIntExact(lastTerm));
    if (term > 0) {
      durableLog.writeHardState(new HardState(term, Optional.empty()));
    }
    if (!entries.isEmpty()) {
      durableLog.replaceFrom(entries);
    }
    return durableLog;
  }

  private List<Entry> entries(NodeId node) {
    List<Entry> entries = new ArrayList<>();
    boolean isWitness = nodes("witnesses").contains(node);
    for (long term : terms(node)) {
      EntryId id = new EntryId(term, entries.size() + 1);
      Entry entry = Entry.command(id, Bytes.utf8("c" + id.index() + "t" + term));
      entries.add(isWitness ? entry.forWitness() : entry);
    }
    return entries;
  }

  /**
   * Returns the terms of the node's entries. The option {@code n2=1,1,2} sets the terms for one node, {@code n2=}
   * leaves its log empty, and {@code log=10@t1} creates ten entries of term 1 on every node without its own option.
   */
  private long[] terms(NodeId node) {
    Optional<String> own = command.option(node.value());
    if (own.isPresent()) {
      return Arrays.stream(own.get().split(","))
          .filter(term -> !term.isEmpty())
          .mapToLong(Long::parseLong)
          .toArray();
    }
    String log = command.option("log").orElse("0@t0");
    long[] terms = new long[Integer.parseInt(log.substring(0, log.indexOf('@')))];
    Arrays.fill(terms, Long.parseLong(log.substring(log.indexOf("@t") + 2)));
    return terms;
  }

  private SortedSet<NodeId> nodes(String option) {
    return command.nodes(option);
  }

  private int number(String option, int defaultValue) {
    return command.option(option).map(Integer::parseInt).orElse(defaultValue);
  }
}
