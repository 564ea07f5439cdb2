package io.balsa.raft.testkit.careless;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The machines of one cluster: the original, or copies of it. All their endpoints begin with the name of the site. */
final class Site {
  /** How long the hosts must be connected before they must have noticed a split brain: two quorums with different memberships. */
  static final long CONTACT = 15 * Lab.ELECTION;

  final Lab lab;
  final String name;
  final List<Machine> machines = new ArrayList<>();
  final int replicas;

  /** The id of the cluster that the operator has installed here; 0 until it is known. */
  long cluster;

  /** In a copied cluster, the number of the last command before the directories were copied; 0 in the original cluster. */
  int inherited;

  Excuses excuses = new Excuses();
  Answers answers;

  /** Switches the first {@code size} of five machines on, but doesn't start them. */
  Site(Lab lab, String name, int size) {
    this.lab = lab;
    this.name = name;
    replicas = lab.oneIn(2) ? 5 : 3;
    answers = new Answers(lab, excuses);
    for (int i = 1; i <= 5; i++) {
      machines.add(new Machine(this, "n" + i, i <= size));
    }
  }

  /** Resets the cluster id and the checks, so that a new cluster can be installed on these machines. */
  void forgetCluster() {
    cluster = 0;
    excuses = new Excuses();
    answers = new Answers(lab, excuses);
  }

  /** Returns the machines that are switched on. Their servers may be down. */
  List<Machine> running() {
    return machines.stream().filter(machine -> machine.isOn).toList();
  }

  /** Records that these machines were rolled back together, and that the other hosts were spared. */
  void onRollback(List<Machine> rolledBack) {
    if (!rolledBack.isEmpty()) {
      List<String> spared =
          running().stream()
              .filter(machine -> !rolledBack.contains(machine))
              .map(machine -> machine.name)
              .toList();
      excuses.onSpared(spared, answers.latest());
    }
  }

  /** Returns whether all hosts have been able to reach each other for the time {@link #CONTACT}. */
  boolean haveHostsMet() {
    long since = lab.world.now() - CONTACT;
    return lab.partitionedUntil <= since
        && running().stream().allMatch(machine -> machine.isReachableSince(since));
  }

  String seeds() {
    return running().stream()
        .map(machine -> machine.name + "=" + machine.endpoint)
        .collect(Collectors.joining(","));
  }

  /** Returns all endpoints that these machines can have. */
  static List<String> endpoints(List<Machine> some) {
    return some.stream()
        .flatMap(machine -> Stream.of(machine.endpoint, machine.otherEndpoint()))
        .toList();
  }

  /** Proposes a new command through the client within a server. The future has the resulting history, or is empty after a failure. */
  CompletableFuture<Optional<String>> write(Machine machine, String group) {
    RaftServer server = machine.member().orElse(null);
    if (server == null) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    String command = name + ++lab.commands + " ";
    return ask(
        machine,
        group,
        command,
        () -> server.group(group).propose(Bytes.utf8(command)).thenApply(Bytes::toUtf8));
  }

  /** Starts a linearizable read on each replica of a group. Returns the answers by host. */
  SortedMap<String, CompletableFuture<Optional<String>>> read(String group) {
    SortedMap<String, CompletableFuture<Optional<String>>> reads = new TreeMap<>();
    for (Machine machine : running()) {
      machine
          .replica(group)
          .ifPresent(replica -> reads.put(machine.name, ask(machine, group, "", replica::read)));
    }
    return reads;
  }

  private CompletableFuture<Optional<String>> ask(
      Machine machine, String group, String command, Supplier<CompletableFuture<String>> call) {
    Consumer<String> check = answers.expect(machine, group, command);
    return machine
        .call(call)
        .thenApply(history -> {
          history.ifPresent(check);
          return history;
        });
  }
}
