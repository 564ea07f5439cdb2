package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.FinalState;
import io.balsa.examples.chaos.checker.FinalStateChecker;
import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.checker.KvChecker;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.cluster.LockServer;
import io.balsa.examples.chaos.cluster.Supervisor;
import io.balsa.examples.chaos.fault.Accounts;
import io.balsa.examples.chaos.fault.AuthFaults;
import io.balsa.examples.chaos.fault.FaultContext;
import io.balsa.examples.chaos.fault.Mounts;
import io.balsa.examples.chaos.history.HistoryFiles;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.probe.Intruder;
import io.balsa.examples.chaos.probe.Probe;
import io.balsa.examples.chaos.probe.Revisions;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.workload.Workload;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.HarnessException;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** One chaos run, from the start of the members to the verdicts. Single-threaded. */
final class ChaosRun {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

  private final ChaosPlan plan;
  private final Supervisor supervisor;
  private final Cluster cluster;
  private final Progress progress;
  private final Recorder recorder;
  private final Map<ClusterMember, MemberCalls> calls = new LinkedHashMap<>();
  private final Workload workload;
  private final Findings intrusions;
  private final Accounts accounts;

  ChaosRun(ChaosPlan plan, Supervisor supervisor, Recorder recorder, Progress progress) {
    this.plan = plan;
    this.supervisor = supervisor;
    this.cluster = supervisor.cluster();
    this.recorder = recorder;
    this.progress = progress;
    this.workload = plan.workload().create();
    this.intrusions = new Findings("intruders", progress::log);
    this.accounts = new Accounts(intrusions);
    Optional<SslContext> tls = cluster.tls().map(MutualTls::forGrpc);
    cluster
        .allMembers()
        .forEach(m -> calls.put(m, new MemberCalls(m, tls, CALL_TIMEOUT, accounts.root())));
  }

  /** Starts a cluster, executes the plan, and closes the cluster. */
  static ChaosReport run(ChaosPlan plan, ServerProgram server, Progress progress) {
    Supervisor supervisor = new Supervisor(server, plan.dir(), plan.nodes(), plan.tls());
    try (Mounts mounts = Mounts.mount(supervisor.cluster(), plan.faults());
        supervisor) {
      if (plan.workload() == WorkloadKind.LIBRARY) {
        LockServer.install(supervisor.cluster());
      } else {
        supervisor.cluster().startAll();
      }
      Recorder recorder = new Recorder();
      progress.start(recorder);
      return plan.workload() == WorkloadKind.LIBRARY
          ? new LibraryRun(plan, supervisor, recorder, progress).run()
          : new ChaosRun(plan, supervisor, recorder, progress).run();
    } finally {
      progress.close();
    }
  }

  private ChaosReport run() {
    Watchers watchers = new Watchers(workload.watches(), recorder, this::members);
    FaultContext world =
        new FaultContext(supervisor, calls, watchers::compactable, accounts, progress::log);
    FaultPhases phases = new FaultPhases(plan, world, recorder);
    try (Resources resources = new Resources(cluster)) {
      recorder.phase("start");
      Findings revisions = new Findings("revisions", progress::log);
      startProbes(world, new Revisions(revisions));
      ClientThreads clients = new ClientThreads(plan, workload, recorder, this::members);
      List<Verdict> verdicts = new ArrayList<>();
      verdicts.add(phases.run(clients::end));
      Stream.of(revisions, intrusions).map(Verdict::of).forEach(verdicts::add);
      verdicts.addAll(check(watchers));
      verdicts.add(resources.check());
      return phases.report(resources, verdicts);
    } finally {
      watchers.close();
      calls.values().forEach(MemberCalls::close);
    }
  }

  private void startProbes(FaultContext world, Revisions revisions) {
    boolean authenticates = plan.faults().stream().anyMatch(AuthFaults.all()::contains);
    if (authenticates) {
      accounts.setUp(world);
    }
    List<Intruder> intruders = authenticates ? accounts.intruders() : List.of();
    calls.values().forEach(member -> new Probe(cluster, member, revisions, intruders).start());
  }

  private List<Verdict> check(Watchers watchers) {
    List<Verdict> verdicts = new ArrayList<>();
    try {
      long revision = FinalStateReader.revision(members());
      boolean complete = watchers.awaitHistory(revision);
      EventHistory eventHistory = watchers.eventHistory();
      List<Operation> operations = recorder.operations();
      write(operations, eventHistory);
      if (!complete) {
        throw new HarnessException(
            "the watch of all keys received events up to revision "
                + eventHistory.lastRevision()
                + ", expected "
                + revision);
      }
      verdicts.add(KvChecker.check(operations, eventHistory));
      verdicts.add(watchers.check(eventHistory));
      verdicts.addAll(
          plan.workload()
              .check(operations, eventHistory, watchers.compactions(), recorder.nanos()));
      List<FinalState> states = FinalStateReader.states(members(), revision);
      verdicts.add(FinalStateChecker.check(states, eventHistory));
    } catch (HarnessException | io.grpc.StatusRuntimeException e) {
      FaultPhases.failIfClosed(cluster);
      Findings failed = new Findings("final-read");
      failed.violated(String.valueOf(e.getMessage()));
      verdicts.add(Verdict.of(failed));
    }
    return verdicts;
  }

  private void write(List<Operation> operations, EventHistory eventHistory) {
    try {
      HistoryFiles.write(plan.dir(), "history", operations);
      List<String> events =
          eventHistory.revisions().values().stream()
              .flatMap(List::stream)
              .map(Object::toString)
              .toList();
      Files.write(plan.dir().resolve("chronicle.txt"), events);
    } catch (IOException e) {
      throw new UncheckedIOException("can't write the history to " + plan.dir(), e);
    }
  }

  private List<MemberCalls> members() {
    List<MemberCalls> present = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      present.add(java.util.Objects.requireNonNull(calls.get(member)));
    }
    return present;
  }
}
