package io.balsa.raft.server.host;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.locks.LeaseMachine;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and closes the application's state machines, and knows their versions. A group needs its version before it has a replica, so
 * the host <em>probes</em> the state machine of a declared group that doesn't exist: it opens one in a scratch directory, in the background. Runs on the lane of the
 * {@link HostAgent}, unless a method is thread-safe.
 */
final class Machines {
  private static final Logger log = LoggerFactory.getLogger(Machines.class);
  private static final int PROBE_PAUSE_ELECTIONS = 5;
  private static final int PROBE_DEADLINE_ELECTIONS = 5;
  private static final int PROBE_THREADS = 8;

  private final ServerContext server;
  private final ServerSettings settings;
  private final Map<String, HostReport.Machine> declared = new ConcurrentSkipListMap<>();
  private final Map<String, Long> nextProbeAt = new HashMap<>();
  private final RaftRuntime.Lane lane;
  private final RaftRuntime.Pool pool;
  private final Runnable wakeAgent;

  /** The running probes, which open a state machine in a scratch directory to learn its version, by the group's name. */
  private final Map<String, CompletableFuture<OptionalInt>> probes = new HashMap<>();

  Machines(ServerContext server, RaftRuntime.Lane lane, Runnable wakeAgent) {
    this.lane = lane;
    this.pool = server.runtime().pool("balsa-probe", PROBE_THREADS);
    this.wakeAgent = wakeAgent;
    this.server = server;
    this.settings = server.settings();
    if (!settings.isWitness()) {
      settings
          .machines()
          .keySet()
          .forEach(name -> declared.put(name, HostReport.Machine.getDefaultInstance()));
    }
  }

  /** Opens the application's state machine for a group in this directory. Thread-safe. */
  StateMachine<Bytes> open(String name, Path directory) {
    StateMachine<Bytes> machine = settings.newMachine(name, directory);
    int version = machine.version();
    if (settings.machines().containsKey(name)) {
      declared.put(name, HostReport.Machine.newBuilder().setVersion(version).build());
    } else if (!fitsFactory(machine)) {
      close(machine);
      throw new InvalidConfigException(
          "the state machine of %s has version %d, but its factory has %d. Pass the version to RaftServer.Builder.groups, or delete the group"
              .formatted(name, version, settings.factoryVersion().getAsInt()));
    }
    return machine;
  }

  /** The library raises the versions of its own machines, which the application's factory needn't follow. */
  private boolean fitsFactory(StateMachine<Bytes> machine) {
    int version = machine.version();
    int expected = settings.factoryVersion().orElse(version);
    return machine instanceof LeaseMachine ? version >= expected : version == expected;
  }

  /** Closes a state machine if it is {@link AutoCloseable}, and only logs a failure. Thread-safe. */
  void close(StateMachine<Bytes> machine) {
    try {
      if (machine instanceof AutoCloseable closeable) {
        closeable.close();
      }
    } catch (Exception e) {
      log.error("{}: failed to close a state machine", server.name(), e);
    }
  }

  /** Returns what is known about the state machines of the declared groups. Thread-safe. */
  Map<String, HostReport.Machine> report() {
    return Collections.unmodifiableMap(declared);
  }

  /** Returns why a declared state machine can't be opened, if its group has never existed. The host then isn't ready. Thread-safe. */
  Optional<Problem> whyNotReady(Metadata metadata) {
    return declared.entrySet().stream()
        .filter(each ->
            !each.getValue().getFailure().isEmpty()
                && metadata.named(each.getKey()).findAny().isEmpty())
        .map(each ->
            Problem.of(Cause.MACHINE_FAILED)
                .withGroup(each.getKey())
                .withDetail(each.getValue().getFailure()))
        .findFirst();
  }

  /**
   * Starts the due probes, which open the state machines of new groups to learn their versions. Returns whether each has a result
   * or is overdue, so that the host can register.
   */
  boolean probeNewGroups(Metadata metadata) {
    boolean isKnown = true;
    for (String name : newGroups(metadata)) {
      isKnown &= version(name).isDone() || !known(name).getFailure().isEmpty();
    }
    return isKnown;
  }

  private List<String> newGroups(Metadata metadata) {
    Set<String> live = metadata.liveNames();
    return metadata.host(server.name()).getLeaving()
        ? List.of()
        : declared.keySet().stream().filter(name -> !live.contains(name)).toList();
  }

  private HostReport.Machine known(String name) {
    return declared.getOrDefault(name, HostReport.Machine.getDefaultInstance());
  }

  /**
   * Returns the declared groups that the cluster may create. Omits a new group until this host's first probe of its state machine
   * has ended, because this host may have the lowest version.
   */
  List<String> automaticGroups(Metadata metadata) {
    return settings.automaticGroups().stream()
        .filter(name -> !isInFirstProbe(name) || metadata.named(name).findAny().isPresent())
        .toList();
  }

  private boolean isInFirstProbe(String name) {
    return probes.containsKey(name) && !nextProbeAt.containsKey(name);
  }

  /**
   * Records the initial versions for new groups that the metadata lacks. Lowers the recorded version of a new declared group if
   * this host's state machine is older.
   */
  void register(Metadata metadata, MetadataChange.Builder change) {
    if (metadata.factoryVersion().isEmpty()) {
      settings.factoryVersion().ifPresent(change::setFactoryVersion);
    }
    for (String name : newGroups(metadata)) {
      int own = known(name).hasVersion() ? known(name).getVersion() : Integer.MAX_VALUE;
      if (own < metadata.declaredVersions().getOrDefault(name, Integer.MAX_VALUE)) {
        change.putDeclaredVersions(
            name, Math.min(own, metadata.firstVersion(name, true).orElse(own)));
      }
    }
  }

  /** Returns the version of this host's state machine for a group; empty if it can't be opened. */
  CompletableFuture<OptionalInt> version(String name) {
    long now = server.runtime().nanoTime();
    CompletableFuture<OptionalInt> running = probes.get(name);
    if (!declared.containsKey(name)) {
      return CompletableFuture.completedFuture(settings.factoryVersion());
    } else if (known(name).hasVersion()) {
      return CompletableFuture.completedFuture(OptionalInt.of(known(name).getVersion()));
    } else if (running != null) {
      return running;
    }
    return now - nextProbeAt.getOrDefault(name, now) < 0
        ? CompletableFuture.completedFuture(OptionalInt.empty())
        : startProbe(name);
  }

  private CompletableFuture<OptionalInt> startProbe(String name) {
    Duration patience = server.electionTimeouts(PROBE_DEADLINE_ELECTIONS);
    RaftRuntime.Timer deadline =
        lane.schedule(
            patience,
            () -> reportFailure(name, "it takes more than " + patience.toMillis() + " ms", null));
    CompletableFuture<OptionalInt> result =
        newScratch(name)
            .thenApplyAsync(scratch -> probe(name, scratch), pool)
            .handleAsync(
                (version, failure) -> {
                  deadline.cancel();
                  endProbe(name);
                  return failure == null
                      ? onProbed(name, version)
                      : onProbeFailed(name, Failures.unwrap(failure));
                },
                lane);
    probes.put(name, result);
    return result;
  }

  private CompletableFuture<Path> newScratch(String name) {
    // The scratch directory has a number as its name, like the directory of a real replica.
    Path scratch =
        probeRoot().resolve(Integer.toString(List.copyOf(declared.keySet()).indexOf(name)));
    try {
      delete(scratch);
      settings.disk().createDirectories(scratch);
      return CompletableFuture.completedFuture(scratch);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Opens a state machine in the scratch directory, and returns its version. Runs the application's code, which may block.
   * Thread-safe.
   */
  private int probe(String name, Path scratch) {
    StateMachine<Bytes> machine = settings.newMachine(name, scratch);
    try {
      return machine.version();
    } finally {
      close(machine);
    }
  }

  private void endProbe(String name) {
    var _ = probes.remove(name);
    try {
      if (probes.isEmpty()) {
        delete(probeRoot());
      }
    } catch (IOException | RuntimeException e) {
      log.warn("{}: can't delete {}", server.name(), probeRoot(), e);
    }
  }

  private OptionalInt onProbed(String name, int version) {
    declared.put(name, HostReport.Machine.newBuilder().setVersion(version).build());
    wakeAgent.run();
    return OptionalInt.of(version);
  }

  private OptionalInt onProbeFailed(String name, Throwable failure) {
    nextProbeAt.put(
        name,
        server.runtime().nanoTime() + server.electionTimeouts(PROBE_PAUSE_ELECTIONS).toNanos());
    reportFailure(name, String.valueOf(failure.getMessage()), failure);
    return OptionalInt.empty();
  }

  private void reportFailure(String name, String reason, @Nullable Throwable cause) {
    String failure = "it can't open a state machine for " + name + ": " + reason;
    if (!failure.equals(known(name).getFailure())) {
      log.error("{}: {}; still trying", server.name(), failure, cause);
    }
    // Records the failure unless the version is known by now, because a replica may have been
    // opened meanwhile.
    declared.merge(
        name,
        HostReport.Machine.newBuilder().setFailure(failure).build(),
        (former, failed) -> former.hasVersion() ? former : failed);
    wakeAgent.run();
  }

  private Path probeRoot() {
    return settings.directory().resolve("probe");
  }

  private void delete(Path directory) throws IOException {
    if (settings.disk().exists(directory)) {
      settings.disk().deleteAll(directory);
    }
  }

  /**
   * Waits until no state machine that was opened to learn its version uses the host's directory. Called after the agent's lane
   * has ended.
   */
  void awaitProbes() {
    pool.close();
  }
}
