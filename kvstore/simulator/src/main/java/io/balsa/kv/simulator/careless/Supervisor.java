package io.balsa.kv.simulator.careless;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.simulator.client.Clients;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.model.DataCorruptionException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Runs the members as systemd does: it restarts one that fails, and keeps its last error. Blocks only where stated. */
final class Supervisor implements MemberListener {
  static final String REFILL = "--balsa-refill-empty-directory";

  private final StoreRun run;
  private final List<SimMember> members;
  private final SimClient admin;
  private final Set<SimMember> enabled = new HashSet<>();
  private final Set<SimMember> refilling = new HashSet<>();
  private final Map<SimMember, String> errors = new HashMap<>();
  private boolean isExisting;
  private List<String> flags = List.of();

  Supervisor(StoreRun run, SimMembers site, List<SimMember> members) {
    this.run = run;
    this.members = members;
    Clients clients = new Clients(run.world(), site::all);
    this.admin = clients.create("admin");
    site.addListener(clients);
    site.addListener(this);
  }

  /** Lets later starts use {@code --initial-cluster-state=existing}, so that empty members don't bootstrap a new cluster. */
  void declareExisting() {
    isExisting = true;
  }

  /** Adds these flags to later starts, in place of those of an earlier call. */
  void setFlags(List<String> further) {
    flags = further;
  }

  boolean isExisting() {
    return isExisting;
  }

  /**
   * Lets the member's later starts copy all data from the leader into an empty directory. Returns false if that was already
   * allowed.
   */
  @CanIgnoreReturnValue
  boolean allowRefill(SimMember member) {
    return refilling.add(member);
  }

  void start(List<SimMember> machines) {
    enabled.addAll(machines);
    machines.forEach(this::startIfDown);
  }

  private void startIfDown(SimMember member) {
    if (enabled.contains(member) && !member.isUp()) {
      boolean bootstrapsAlone = !isExisting && members.size() == 1;
      List<String> all = new ArrayList<>(flags);
      all.add(SimMembers.initialCluster(members));
      all.add("--initial-cluster-state=" + (isExisting ? "existing" : "new"));
      all.add(REFILL + "=" + (refilling.contains(member) && !bootstrapsAlone));
      member.start(all);
    }
  }

  void kill(List<SimMember> machines) {
    machines.forEach(enabled::remove);
    machines.forEach(SimMember::crash);
    machines.forEach(errors::remove);
  }

  /** Blocks until the members have flushed their states and ended. */
  void stop(List<SimMember> machines) {
    machines.forEach(enabled::remove);
    machines.forEach(SimMember::stop);
    run.awaitNone(() ->
        machines.stream().filter(SimMember::isUp).map(up -> up + " doesn't stop").findFirst());
  }

  /** Blocks until the cluster of {@code via} lists the machine. */
  void add(SimMember machine, SimMember via) {
    MemberAddRequest request = MemberAddRequest.newBuilder().addPeerURLs(machine.peerUrl()).build();
    for (int attempt = 1;
        !OneHistory.context(via)
            .node()
            .status()
            .membership()
            .endpoints()
            .containsValue(machine.peerUrl());
        attempt++) {
      Reply<?> reply = run.await(admin.pin(via).call(Rpc.MEMBER_ADD, request));
      run.check(attempt < 20, "Liveness", "%s can't be added: %s", machine, reply);
      run.sleep(run.electionNanos());
    }
  }

  /** Returns what an operator reads about this member: its last error, and the reason in {@code /readyz}. */
  String complaint(SimMember member) {
    return errors.getOrDefault(member, "")
        + member
            .engine()
            .map(Engine::context)
            .flatMap(context -> context.fitness().problem())
            .orElse("");
  }

  @Override
  public void onReady(MemberProcess process) {
    errors.remove(process.member());
  }

  @Override
  public void onExited(MemberProcess process, Exit exit) {
    if (exit.cause() == null) {
      return;
    }
    run.check(
        exit.reason() == Exit.Reason.REFUSED
            || (exit.reason() == Exit.Reason.FAILED && exit.cause() instanceof StartupException)
            || DataCorruptionException.findIn(exit.cause()).isPresent(),
        "NoPeerEndsAMember",
        "%s exits: %s",
        process,
        exit);
    run.world().trace().note(process.toString(), exit.message());
    errors.put(process.member(), exit.message());
    run.after(run.electionNanos(), () -> startIfDown(process.member()));
  }
}
