package io.balsa.raft.testkit.careless;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Installs and resizes a cluster, and follows the {@link Advice} until all its hosts serve. All methods block. */
final class Operator {
  private static final int STEPS_MAX = 30;

  private final Site site;
  private final Lab lab;
  private final SimProcess process;
  private RaftAdmin admin;

  Operator(Site site) {
    this.site = site;
    lab = site.lab;
    process = lab.world.newProcess(site.name + "op");
    admin = connect(site, process);
  }

  private static RaftAdmin connect(Site site, SimProcess process) {
    return RaftClient.builder(String.join(",", Site.endpoints(site.machines)))
        .network(new WatchedNetwork(site, process))
        .runtime(process)
        .timeout(Lab.TIMEOUT.dividedBy(4))
        .connect()
        .admin();
  }

  /** Destroys all data, and bootstraps a new cluster. */
  void install() {
    site.machines.forEach(Machine::empty);
    site.forgetCluster();
    site.running().forEach(Machine::restart);
    admin = connect(site, process);
    lab.world.sleep(10 * World.MILLI);
    attempt("bootstrap", RaftAdmin::bootstrap);
  }

  /** Adds or removes random hosts. */
  void resize(int size) {
    List<Machine> added = new ArrayList<>();
    List<Machine> leaving = new ArrayList<>(site.running());
    for (int i = 0; i < size; i++) {
      if (leaving.isEmpty()) {
        Machine next = lab.pick(site.machines.stream().filter(machine -> !machine.isOn).toList());
        next.restart();
        added.add(next);
      } else {
        leaving.remove(lab.pick(leaving));
      }
    }
    attempt(
        "resize to " + size,
        admin -> {
          admin.setReplicas(Math.min(size, site.replicas));
          leaving.forEach(machine -> admin.removeHost(machine.name));
          added.forEach(machine -> admin.addHost(machine.name, machine.endpoint));
          lab.world.sleep(2 * Lab.ELECTION);
          admin.awaitReady(Lab.TIMEOUT.multipliedBy(5));
          for (Machine machine : leaving) {
            machine.empty();
            machine.isOn = false;
          }
        });
    settle();
  }

  /**
   * Requests a snapshot, pins a leader and drains a host. The metadata records these requests, so the next mistakes can roll them
   * back or copy them.
   */
  void giveOrders() {
    String group = lab.pick(lab.groups);
    String leader = lab.pick(site.running()).name;
    String drained = lab.pick(site.running()).name;
    attempt("snapshot " + group, admin -> admin.snapshot(group));
    attempt("pin " + group + " to " + leader, admin -> admin.transferLeadership(group, leader));
    attempt("drain " + drained, admin -> admin.drain(drained));
  }

  /** Returns "" or the message of the call's failure. */
  @CanIgnoreReturnValue
  String attempt(String description, Consumer<RaftAdmin> call) {
    lab.note(process, description);
    return lab.world.join(
        CompletableFuture.supplyAsync(() -> failureOf(description, call), process::spawn));
  }

  private String failureOf(String description, Consumer<RaftAdmin> call) {
    try {
      call.accept(admin);
      return "";
    } catch (IllegalStateException e) {
      lab.note(process, description + ": " + e.getMessage());
      return String.valueOf(e.getMessage());
    }
  }

  /**
   * Follows the advice of the cluster's status until all hosts serve. Acts only on problems that two statuses in a row report,
   * because the cluster solves most problems by itself.
   */
  void settle() {
    Advice advice = new Advice(site, this);
    List<String> before = List.of();
    for (int step = 0; step < STEPS_MAX; step++) {
      site.running().stream()
          .filter(machine -> !machine.error.isEmpty())
          .forEach(advice::followError);
      var _ = lab.world.await(() -> unready().isEmpty(), (step == 0 ? 2 : 1) * Lab.ELECTION);
      lab.world.sleep(Math.min(step + 1, 5) * Lab.ELECTION / 5);
      ClusterStatus status = admin.status();
      site.cluster = site.cluster == NO_CLUSTER ? status.cluster() : site.cluster;
      List<String> problems = status.problems().isEmpty() ? useAllHosts(status) : status.problems();
      if (problems.isEmpty()) {
        lab.note(process, "all hosts serve");
        site.excuses.onServing(status.groups().stream().map(ClusterStatus.Group::places).toList());
        return;
      }
      lab.note(process, String.join("\n", problems));
      before =
          advice.followStatus(problems.stream().filter(before::contains).toList())
                  && step + 1 < STEPS_MAX
              ? List.of()
              : problems;
    }
    throw lab.world.fail(
        new PropertyViolation("AdviceHelps", site.name + ": " + before + " " + advice));
  }

  private List<String> unready() {
    return site.running().stream()
        .flatMap(machine ->
            machine
                .server()
                .map(RaftServer::whyNotReady)
                .orElse(Optional.of("it is down"))
                .map(reason -> machine.name + " isn't ready: " + reason)
                .stream())
        .toList();
  }

  /**
   * Uses every group of a cluster that reports no problem, and returns the problems found. Each replica that answers must have a
   * newly written command, whatever mistakes came before.
   */
  private List<String> useAllHosts(ClusterStatus status) {
    List<String> problems = new ArrayList<>(unready());
    for (String group : lab.groups) {
      List<String> places =
          status.groups().stream()
              .filter(listed -> listed.name().equals(group) && !listed.isDeleted())
              .flatMap(listed -> listed.places().stream())
              .toList();
      if (places.isEmpty()) {
        if (attempt("create " + group, admin -> admin.createGroup(group)).contains("releaseName")) {
          attempt("release " + group, admin -> admin.releaseName(group));
        }
        problems.add(group + " was deleted");
      } else if (problems.isEmpty()) {
        problems.addAll(use(group, places));
      }
    }
    for (Machine machine : site.running()) {
      if (status.hosts().stream().noneMatch(host -> host.name().equals(machine.name))) {
        attempt("add " + machine.name, admin -> admin.addHost(machine.name, machine.endpoint));
        problems.add(machine.name + " wasn't a host");
      }
    }
    return problems;
  }

  private List<String> use(String group, List<String> places) {
    List<Optional<String>> written =
        joinAll(site.running().stream().map(machine -> site.write(machine, group)).toList());
    if (written.contains(Optional.<String>empty())) {
      return List.of("a host can't write to " + group);
    }
    var reads = site.read(group);
    for (Optional<String> read : joinAll(reads.values())) {
      lab.check(
          read.isEmpty()
              || written.stream().flatMap(Optional::stream).allMatch(read.get()::startsWith),
          "ReadyMeansOneHistory",
          () -> "%s answers %s after %s".formatted(group, read, written));
    }
    reads.values().removeIf(read -> read.join().isEmpty());
    return reads.keySet().containsAll(places)
        ? List.of()
        : List.of("only " + reads.keySet() + " can read " + group);
  }

  private <T> List<T> joinAll(Collection<CompletableFuture<T>> calls) {
    lab.world.join(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)));
    return calls.stream().map(CompletableFuture::join).toList();
  }
}
