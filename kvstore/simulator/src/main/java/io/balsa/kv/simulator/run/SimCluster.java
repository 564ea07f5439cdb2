package io.balsa.kv.simulator.run;

import static io.balsa.raft.testkit.world.World.FOREVER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.Member;
import io.balsa.kv.simulator.client.Clients;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The supervised machines of one cluster, with its clients and its history. */
public final class SimCluster {
  private final World world;
  private final SimMembers machines;

  private final Clients clients;
  private final History history;
  private final MemberLedger ledger = new MemberLedger();
  private final List<SimMember> founders;
  private final Map<SimMember, Supervisor> supervisors = new LinkedHashMap<>();
  private final Map<SimMember, NodeId> ids = new HashMap<>();

  /** The open Raft nodes. Tracked apart from the engines, because a stopping member closes its node after its engine. */
  private final List<RaftNode<?>> nodes = new ArrayList<>();

  private final List<MemberListener> listeners = new ArrayList<>();
  private final List<String> commonFlags = new ArrayList<>();
  private List<SimMember> absent = List.of();
  private int created;

  SimCluster(World world, SimMembers machines, int size) {
    this.world = world;
    this.machines = machines;

    this.clients = new Clients(world, this::members);
    this.history = new History(world);
    this.founders = Stream.generate(this::newMachine).limit(size).toList();
    founders.forEach(
        member -> supervise(member, () -> List.of(SimMembers.initialCluster(founders))));
    listeners.add(clients);
    machines.addListener(new Events());
  }

  void addFlags(List<String> flags) {
    commonFlags.addAll(flags);
  }

  /** Starts the initial members, in any order. */
  void start() {
    SplittableRandom random = world.random("first starts");
    long electionNanos = machines.electionTimeout().toNanos();
    for (Supervisor supervisor : supervisors.values()) {
      boolean isLate = random.nextInt(3) == 0 && world.isEnabled("late-start", 0.2);
      supervisor.startAfter(random.nextLong(isLate ? 10 * electionNanos : electionNanos / 4));
    }
  }

  // Machines.

  /** Returns an empty machine that doesn't belong to the cluster yet. */
  public SimMember newMachine() {
    return machines.create("m" + ++created);
  }

  /** Adds a machine without starting it, or replaces its flags. They are computed at each start. */
  @CanIgnoreReturnValue
  public Supervisor supervise(SimMember member, Supplier<List<String>> ownFlags) {
    Supplier<List<String>> flags =
        () -> Stream.concat(commonFlags.stream(), ownFlags.get().stream()).toList();
    long electionNanos = machines.electionTimeout().toNanos();
    Supervisor supervisor =
        supervisors.computeIfAbsent(
            member, added -> new Supervisor(world, member, electionNanos, flags));
    supervisor.setFlags(flags);
    return supervisor;
  }

  /** Returns the flags that {@code etcdctl member add} would print now. */
  public List<String> joinFlags(SimMember member) {
    List<SimMember> listed =
        machines.all().stream()
            .filter(other -> other.equals(member) || listedAt(other).isPresent())
            .toList();
    return List.of(SimMembers.initialCluster(listed), "--initial-cluster-state=existing");
  }

  /** Kills the machine's member, and takes the machine out of the cluster. Its disk remains. */
  public void retire(SimMember member) {
    startAfter(member, FOREVER);
    member.crash();
    supervisors.remove(member);
    ids.remove(member);
  }

  /** Like {@link Supervisor#startAfter}, but ignores a retired machine. */
  public void startAfter(SimMember member, long nanos) {
    Optional.ofNullable(supervisors.get(member))
        .ifPresent(supervisor -> supervisor.startAfter(nanos));
  }

  /** Names the machines that stay down or cut off although the faults have ended. */
  public void setAbsent(List<SimMember> members) {
    absent = List.copyOf(members);
  }

  public List<SimMember> founders() {
    return founders;
  }

  /** Returns the machines that clients know, running or not. */
  public List<SimMember> members() {
    return List.copyOf(supervisors.keySet());
  }

  /** Returns the machines with an open engine. */
  public List<SimMember> running() {
    return supervisors.keySet().stream().filter(member -> member.engine().isPresent()).toList();
  }

  /** Returns the machines that must work once the faults have ended. */
  public List<SimMember> healthy() {
    return supervisors.keySet().stream()
        .filter(member -> !absent.contains(member) && listedAt(member).isPresent())
        .toList();
  }

  /** Returns the running leader with the highest term. */
  public Optional<SimMember> leader() {
    return running().stream()
        .filter(member -> status(member).orElseThrow().isLeader())
        .max(Comparator.comparingLong(member -> status(member).orElseThrow().term()));
  }

  /** Returns the id under which the machine has last opened its engine. */
  public Optional<NodeId> id(SimMember member) {
    return Optional.ofNullable(ids.get(member));
  }

  /** Returns the member of the committed list that has the machine's peer URL. */
  public Optional<Member> listedAt(SimMember member) {
    String url = member.peerUrl();
    return ledger.list().members().stream()
        .filter(listed -> listed.getPeerURLsList().contains(url))
        .findFirst();
  }

  public static Optional<NodeStatus> status(SimMember member) {
    return member.engine().map(engine -> engine.context().node().status());
  }

  // Observers.

  public Clients clients() {
    return clients;
  }

  public History history() {
    return history;
  }

  /** Brings the ledger up to date with the running members, and returns it. */
  @CanIgnoreReturnValue
  public MemberLedger ledger() {
    nodes.forEach(node -> ledger.update(node.status()));
    return ledger;
  }

  /** Adds a listener for the machines of this cluster. Its exceptions fail the run. */
  public void addListener(MemberListener listener) {
    listeners.add(listener);
  }

  @Override
  public String toString() {
    StringBuilder text =
        new StringBuilder(
            "  committed through " + ledger.commitIndex() + ": " + ledger.committed());
    supervisors.forEach((member, supervisor) ->
        text.append("\n  " + member.name() + (absent.contains(member) ? " (absent): " : ": "))
            .append(
                status(member)
                    .map(SimCluster::describe)
                    .orElse(member.isUp() ? "starting" : "down"))
            .append("; last exit: " + supervisor.lastExit()));
    return text.toString();
  }

  private static String describe(NodeStatus node) {
    return "%s %s %s, term %d, applied %d, committed %d, last %d, %s"
        .formatted(
            node.self(),
            node.role(),
            node.participation(),
            node.term(),
            node.appliedIndex(),
            node.commitIndex(),
            node.lastIndex(),
            node.membership());
  }

  private final class Events implements MemberListener {
    private void report(MemberProcess process, Consumer<MemberListener> event) {
      if (supervisors.containsKey(process.member())) {
        world.check(() -> listeners.forEach(event));
      }
    }

    @Override
    public void onOpened(MemberProcess process, Engine engine) {
      if (supervisors.containsKey(process.member())) {
        ids.put(process.member(), engine.context().self().toNodeId());
        history.follow(process.member().name(), engine.context().state());
        follow(process, engine.context().node());
      }
      report(process, listener -> listener.onOpened(process, engine));
    }

    private void follow(MemberProcess process, RaftNode<?> node) {
      nodes.add(node);
      process
          .runtime()
          .onCrash(() -> {
            nodes.remove(node);
            ledger.update(node.status());
          });
    }

    @Override
    public void onApplying(MemberProcess process, List<Entry> commands) {
      report(process, listener -> listener.onApplying(process, commands));
    }

    @Override
    public void onApplied(MemberProcess process, List<Entry> commands, EntryId through) {
      if (through.index() > ledger.commitIndex()) {
        world.check(SimCluster.this::ledger);
      }
      report(process, listener -> listener.onApplied(process, commands, through));
    }

    @Override
    public void onReady(MemberProcess process) {
      report(process, listener -> listener.onReady(process));
    }

    @Override
    public void onPortClosed(MemberProcess process) {
      report(process, listener -> listener.onPortClosed(process));
    }

    @Override
    public void onExited(MemberProcess process, Exit exit) {
      Optional.ofNullable(supervisors.get(process.member()))
          .ifPresent(supervisor -> supervisor.onExited(exit));
      report(process, listener -> listener.onExited(process, exit));
    }
  }
}
