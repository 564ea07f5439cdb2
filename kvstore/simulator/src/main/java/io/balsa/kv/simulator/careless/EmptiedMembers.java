package io.balsa.kv.simulator.careless;

import static java.util.Objects.requireNonNull;

import io.balsa.kv.members.JoinToken;
import io.balsa.kv.server.StoppedMemberState;
import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Empties any number of members, and restarts them with the flags of their first start (decision 104). No empty store may then serve
 * beside the real one. In other runs, abandoned members return after the cluster was replaced on purpose, and must not stop the new one.
 */
final class EmptiedMembers implements MemberListener {
  private static final int[] SIZES = {2, 3, 3, 3, 5};
  private static final String EXISTING = "--initial-cluster-state=existing";
  private static final String FORCE = "--force-new-cluster";

  /** The time within which an empty cluster must have noticed a member with data that has started. */
  private static final long CONTACT_NANOS = 8 * World.SECOND;

  private enum Replacement {
    RESTORED,
    FORCED,
    NEW_TOKEN
  }

  private final StoreRun run;
  private final SplittableRandom random;
  private final List<SimMember> members;
  private final Supervisor admin;
  private final RealStoreOracle oracle;
  private final String token;
  private final Map<SimMember, List<String>> flags = new HashMap<>();
  private final Set<SimMember> enabled = new HashSet<>();

  EmptiedMembers(StoreRun run) {
    this.run = run;
    this.random = run.random();
    SimMembers site = run.machines().newSite();
    this.members =
        IntStream.rangeClosed(1, SIZES[random.nextInt(SIZES.length)])
            .mapToObj(n -> site.create("e" + n))
            .toList();
    this.admin = new Supervisor(run, site, members);
    this.oracle = new RealStoreOracle(run, site, members);
    this.token = "--initial-cluster-token=" + (random.nextBoolean() ? "etcd-cluster" : "first");
    site.addListener(this);
  }

  /** Blocks until the real cluster serves again. */
  void run() {
    List<SimMember> founders =
        members.subList(
            0, random.nextBoolean() ? 1 : Math.max(1, members.size() - 2 * random.nextInt(2)));
    founders.forEach(
        member -> flags.put(member, List.of(SimMembers.initialCluster(founders), token)));
    start(founders);
    oracle.declareReal(founders);
    grow(founders);
    switch (random.nextInt(9)) {
      case 6, 7 -> restoreBesideEmptied();
      case 8 -> restoreOwnDataOnLateMember();
      case 0, 1 -> returnAbandonedMembers();
      case 2, 3 -> {
        replaceWithData();
        emptySome();
      }
      default -> emptySome();
    }
    kill(members);
  }

  /** Adds all other machines, one at a time. A machine keeps the flags of its first start for later. */
  private void grow(List<SimMember> from) {
    List<SimMember> cluster = new ArrayList<>(from);
    for (SimMember next : members.stream().filter(member -> !from.contains(member)).toList()) {
      admin.add(next, cluster.getFirst());
      cluster.add(next);
      List<String> joining = List.of(SimMembers.initialCluster(cluster), token, EXISTING);
      flags.putIfAbsent(next, joining);
      next.start(joining);
      oracle.awaitService(cluster);
    }
  }

  /** Gives the cluster other ids than its flags yield. */
  private void replaceWithData() {
    kill(members);
    if (random.nextBoolean()) {
      replace(Replacement.RESTORED, members);
    } else {
      List<SimMember> survivor = List.of(members.get(random.nextInt(members.size())));
      replace(Replacement.FORCED, survivor);
      members.stream().filter(member -> !survivor.contains(member)).forEach(SimMember::wipe);
      grow(survivor);
    }
  }

  /** Makes a new, real cluster of these stopped members. */
  private void replace(Replacement how, List<SimMember> cluster) {
    run.reach("replaced: " + how);
    switch (how) {
      case RESTORED -> {
        MemoryDisk source = cluster.getFirst().disk().copy();
        cluster.forEach(member -> run.await(member.restore(source, cluster)));
        start(cluster);
      }
      case FORCED -> {
        List<String> forcing = new ArrayList<>(flags.get(cluster.getFirst()));
        forcing.add(FORCE);
        cluster.getFirst().start(forcing);
      }
      case NEW_TOKEN -> {
        List<SimMember> listed = 2 * cluster.size() > members.size() ? members : cluster;
        for (SimMember member : cluster) {
          member.wipe();
          flags.put(
              member, List.of(SimMembers.initialCluster(listed), "--initial-cluster-token=second"));
        }
        start(cluster);
      }
    }
    oracle.declareReal(cluster);
  }

  /** All disks but one are lost. Their machines start before the survivor's recovery, after it, or at the same moment. */
  private void restoreBesideEmptied() {
    kill(members);
    SimMember survivor = members.getLast();
    List<SimMember> emptied = members.subList(0, members.size() - 1);
    emptied.forEach(SimMember::wipe);
    members.forEach(
        member -> flags.put(member, List.of(SimMembers.initialCluster(members), token)));
    oracle.forbidEmptyStoresAfter(Long.MAX_VALUE);
    run.sleep(2 * World.SECOND); // The dates of clusters are in seconds.
    boolean startFirst = random.nextBoolean();
    if (startFirst) {
      start(emptied);
      run.sleep(random.nextLong(10 * World.SECOND));
    }
    Optional<JoinToken> join = random.nextInt(3) == 0 ? Optional.empty() : restoreOwn(survivor);
    if (join.isEmpty()) {
      flags.put(survivor, List.of(SimMembers.initialCluster(members), token, FORCE));
    }
    start(emptied);
    run.sleep(random.nextBoolean() ? 0 : random.nextLong(10 * World.SECOND));
    start(List.of(survivor));
    oracle.forbidEmptyStoresAfter(run.now() + CONTACT_NANOS);
    run.sleep(CONTACT_NANOS + 3 * World.SECOND);
    oracle.awaitService(List.of(survivor));
    join.ifPresent(printed -> followAdviceToJoin(emptied, printed));
  }

  private Optional<JoinToken> restoreOwn(SimMember survivor) {
    return run.await(
            survivor.run((restorer, disk) ->
                restorer.replace(
                    new StoppedMemberState(disk, SimMember.DATA_DIR, Optional.empty()),
                    survivor.options(members),
                    true)))
        .token();
  }

  /** Each member must either join by itself, or name the remedy. */
  private void followAdviceToJoin(List<SimMember> emptied, JoinToken printed) {
    List<SimMember> advised =
        emptied.stream().filter(member -> admin.complaint(member).contains("--join")).toList();
    kill(advised);
    for (SimMember member : advised) {
      run.reach("an empty cluster has stopped for a restored one");
      var _ =
          run.await(
              member.run((restorer, _) ->
                  restorer.join(printed, member.name(), SimMember.DATA_DIR, member.walDir())));
    }
    start(advised);
    oracle.awaitService(members);
  }

  /** An initial member that has never started is given a copy of the cluster's own data, which must not stop that cluster. */
  private void restoreOwnDataOnLateMember() {
    if (members.size() < 3) {
      return;
    }
    kill(members);
    members.forEach(SimMember::wipe);
    members.forEach(
        member -> flags.put(member, List.of(SimMembers.initialCluster(members), token)));
    List<SimMember> early = members.subList(0, members.size() - 1);
    oracle.forbidEmptyStoresAfter(Long.MAX_VALUE);
    start(early);
    oracle.declareReal(early);
    kill(early);
    var _ = run.await(members.getLast().restore(early.getFirst().disk().copy(), members));
    start(members);
    run.sleep(CONTACT_NANOS);
    oracle.awaitService(early);
  }

  private void returnAbandonedMembers() {
    kill(members);
    Replacement how = Replacement.values()[random.nextInt(Replacement.values().length)];
    List<SimMember> cluster =
        how == Replacement.FORCED ? List.of(members.getFirst()) : someButNotAll();
    replace(how, cluster);
    start(members.stream().filter(member -> !cluster.contains(member)).toList());
    run.sleep(CONTACT_NANOS);
    oracle.awaitService(cluster);
  }

  private void emptySome() {
    run.sleep(2 * run.electionNanos());
    List<SimMember> victims = someButNotAll();
    List<SimMember> others = members.stream().filter(member -> !victims.contains(member)).toList();
    boolean startLater = random.nextBoolean();
    run.world().trace().note("careless", "empties " + victims + ", the others down: " + startLater);
    kill(startLater ? members : victims);
    Map<SimMember, MemoryDisk> volumes = new HashMap<>();
    victims.forEach(victim -> volumes.put(victim, victim.disk().copy()));
    victims.forEach(SimMember::wipe);
    run.sleep(random.nextLong(3 * World.SECOND));

    oracle.forbidEmptyStoresAfter(startLater ? Long.MAX_VALUE : run.now());
    start(victims);
    if (startLater) {
      run.sleep(random.nextLong(20 * World.SECOND));
      start(others);
      oracle.forbidEmptyStoresAfter(run.now() + CONTACT_NANOS);
    }
    run.sleep(CONTACT_NANOS + 3 * World.SECOND);
    if (2 * others.size() > members.size()) {
      oracle.awaitService(others);
    }
    restartStoppedClusterAlone(victims, others);

    // The volumes were only unmounted. The emptied members that remain must not stop the real ones.
    for (SimMember victim : victims) {
      kill(List.of(victim));
      victim.disk().restore(requireNonNull(volumes.get(victim)));
      start(List.of(victim));
      run.sleep(random.nextLong(CONTACT_NANOS));
    }
    oracle.awaitService(members);
  }

  /** Silence is no reason to serve again. Members that have only refused to start, or still wait, may then begin an empty cluster. */
  private void restartStoppedClusterAlone(List<SimMember> victims, List<SimMember> others) {
    if (victims.stream()
        .anyMatch(victim -> admin.complaint(victim).contains("has stopped serving"))) {
      run.reach("an empty cluster has stopped");
      kill(members);
      start(victims);
      run.sleep(CONTACT_NANOS);
      start(others);
    }
  }

  /** Prefers the first members, which have founded the cluster. */
  private List<SimMember> someButNotAll() {
    List<SimMember> order = new ArrayList<>(members);
    if (random.nextInt(3) == 0) {
      Collections.shuffle(order, random);
    }
    return List.copyOf(order.subList(0, 1 + random.nextInt(members.size() - 1)));
  }

  private void start(List<SimMember> machines) {
    enabled.addAll(machines);
    machines.forEach(this::startIfDown);
  }

  private void startIfDown(SimMember member) {
    if (enabled.contains(member) && !member.isUp()) {
      member.start(requireNonNull(flags.get(member)));
    }
  }

  private void kill(List<SimMember> machines) {
    machines.forEach(enabled::remove);
    admin.kill(machines);
  }

  @Override
  public void onExited(MemberProcess process, Exit exit) {
    run.after(run.electionNanos(), () -> startIfDown(process.member()));
  }
}
