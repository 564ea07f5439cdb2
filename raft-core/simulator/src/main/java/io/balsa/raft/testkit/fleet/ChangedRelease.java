package io.balsa.raft.testkit.fleet;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.divergence.DivergenceException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.machine.Datacenter;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Gives some or all hosts of a ready cluster a release that changes what old commands do, and later takes it back or accepts it. The
 * state machines themselves know whether their state is wrong, so the checks rely on no report of the servers.
 */
final class ChangedRelease {
  static final String NAME = "w";

  /** The command whose effect the release changes, and one that it leaves alone. */
  private static final Bytes OLD = Bytes.ofLong(1);

  private static final Bytes NEUTRAL = Bytes.ofLong(2);
  private static final long PATIENCE = 60 * World.SECOND;

  private final Fleet fleet;
  private final Set<Host> upgraded = new HashSet<>();
  private final List<Tally> machines = new ArrayList<>();
  private boolean changesResults;
  private boolean isRepairing;
  private boolean isAccepted;

  /** Counts the commands that it has applied wrongly, so that only a state of zero is the acknowledged one. */
  private final class Tally implements StateMachine<Bytes>, AutoCloseable {
    private final Host host;
    private final SimProcess process;
    private final boolean isChanged;
    private final int version;
    private long mistakes;
    private boolean isClosed;

    Tally(Host host, SimProcess process) {
      this.host = host;
      this.process = process;
      isChanged = upgraded.contains(host);
      version = host.version;
    }

    @Override
    public int version() {
      return version;
    }

    @Override
    public Bytes apply(EntryId id, Bytes command) {
      mistakes += isChanged && command.equals(OLD) ? 1 : 0;
      return Bytes.ofLong(changesResults ? mistakes : 0);
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.ofLong(mistakes);
    }

    @Override
    public Optional<LongSupplier> captureDigest(int finalized) {
      long digest = mistakes;
      return Optional.of(() -> digest);
    }

    @Override
    public Snapshot capture() {
      long captured = mistakes;
      return out -> out.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      mistakes = in.readLong();
      requireRight(mistakes, host + " has loaded a snapshot of");
    }

    @Override
    public void close() {
      isClosed = true;
    }
  }

  ChangedRelease(Fleet fleet) {
    this.fleet = fleet;
  }

  StateMachine<Bytes> newMachine(Host host, SimProcess process) {
    machines.add(new Tally(host, process));
    return machines.getLast();
  }

  /** Returns whether an alarm is about this group, after one of its replicas has really gone wrong. A repair treats such a replica as damaged. */
  boolean explains(Throwable failure) {
    if (failure instanceof DataCorruptionException) {
      return isRepairing;
    }
    return failure instanceof DivergenceException
        && String.valueOf(failure.getMessage()).contains(Tally.class.getName())
        && machines.stream().anyMatch(machine -> machine.mistakes > 0);
  }

  /** Runs the whole episode. Blocks. */
  void check(Client operator, List<Host> hosts, int release) {
    finishRollout(operator, hosts, release);
    changesResults = fleet.oneIn(2);
    operator.attempt("create " + NAME, admin -> admin.createGroup(NAME));
    requireServing(operator, hosts);
    RaftGroup group = operator.raft.group(NAME);
    for (int left = fleet.random.nextInt(1, 5); left > 0; left--) {
      awaitAnswer(group.propose(OLD));
    }
    // Until a verdict covers the commands, a replay can't know what they have done.
    fleet.world.sleep(20 * Datacenter.ELECTION_NANOS);

    boolean isAtOnce = !fleet.oneIn(3);
    for (Host host : fleet.oneIn(2) ? hosts : fleet.subset(hosts)) {
      upgraded.add(host);
      host.restart();
      use(group, hosts, isAtOnce ? 0 : fleet.someNanos() / 8);
    }
    use(group, hosts, 3 * World.SECOND);
    if (fleet.oneIn(2)) {
      fleet.pick(hosts).restart();
      use(group, hosts, 2 * World.SECOND);
    }
    boolean isLost = running().stream().allMatch(machine -> machine.mistakes > 0);
    fleet.world.reached(isLost ? "ALL_REPLICAS_WRONG" : "HISTORY_SURVIVED");
    if (fleet.oneIn(3)) {
      accept(operator, isLost);
    } else {
      List<Host> returning = hosts.stream().filter(upgraded::contains).toList();
      for (Host host : returning) {
        upgraded.remove(host);
        host.restart();
        use(group, hosts, fleet.someNanos() / 16);
      }
    }
    requireServing(operator, hosts);
    isRepairing = false;
  }

  /** After a finalization, a host that has missed the upgrade rightly refuses the replica of a new group. */
  private void finishRollout(Client operator, List<Host> hosts, int release) {
    for (Host host : hosts) {
      if (host.version < release) {
        host.version = release;
        host.restart();
        requireReady(operator, hosts);
      }
    }
  }

  private void accept(Client operator, boolean isLost) {
    isRepairing = true;
    isAccepted = isLost;
    long end = fleet.world.now() + PATIENCE;
    while (operator.attempt("repair " + NAME, admin -> admin.repairGroup(NAME)).isPresent()) {
      fleet.check(fleet.world.now() < end, "WayBack", () -> "repairGroup doesn't succeed");
      fleet.world.sleep(World.SECOND);
    }
  }

  /** Sends commands and queries, and watches the hosts' readiness. */
  private void use(RaftGroup remote, List<Host> hosts, long nanos) {
    for (long end = fleet.world.now() + nanos; fleet.world.now() < end; ) {
      RaftGroup group = fleet.pick(hosts).server().map(server -> server.group(NAME)).orElse(remote);
      var answer =
          fleet.oneIn(4)
              ? remote.propose(NEUTRAL)
              : group.query(fleet.pick(List.of(ReadMode.values())), Bytes.EMPTY);
      var _ = answer.thenAccept(state -> requireRight(state.getLong(0), "a client has seen"));
      fleet.world.sleep(fleet.random.nextLong(200 * World.MILLI));
      for (Tally machine : running()) {
        if (machine.host.whyNotReady().isEmpty()) {
          requireRight(machine.mistakes, machine.host + " is ready with");
        }
      }
    }
  }

  private void requireReady(Client operator, List<Host> hosts) {
    fleet.await(
        () -> hosts.stream().allMatch(host -> host.whyNotReady().isEmpty()),
        PATIENCE,
        "WayBack",
        () -> hosts.stream().flatMap(host -> host.whyNotReady().stream()).toList().toString());
    var failure = operator.attempt("await", admin -> admin.awaitReady(Duration.ofNanos(PATIENCE)));
    fleet.check(failure.isEmpty(), "WayBack", failure::toString);
  }

  private void requireServing(Client operator, List<Host> hosts) {
    requireReady(operator, hosts);
    awaitAnswer(operator.raft.group(NAME).query(ReadMode.LINEARIZABLE, Bytes.EMPTY));
    running().forEach(machine -> requireRight(machine.mistakes, machine.host + " has kept"));
  }

  private void awaitAnswer(CompletableFuture<Bytes> answer) {
    fleet.await(
        () -> answer.isDone() && !answer.isCompletedExceptionally(),
        PATIENCE,
        "WayBack",
        answer::toString);
    requireRight(answer.join().getLong(0), "a client has seen");
  }

  /** Returns the replicas' state machines. Those in scratch directories are closed at once. */
  private List<Tally> running() {
    return machines.stream()
        .filter(machine -> !machine.isClosed && machine.process.isAlive())
        .toList();
  }

  private void requireRight(long mistakes, String who) {
    fleet.check(
        mistakes == 0 || isAccepted,
        "WrongStateStaysHidden",
        () -> who + " a state that contradicts acknowledged commands");
  }
}
