package io.balsa.kv.simulator.careless;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.ReadView;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Moves, copies and mixes up the directories of any members (decision 86), and follows the advice in their errors. No copy may dial
 * an original, and each cluster must end up serving all its writes. This has its own cluster, because its machines change.
 */
final class Relocations implements MemberListener {
  private static final Pattern MOVE_ADVICE = Pattern.compile("--balsa-moved-from=\\S+");
  private static final String FORK_ADVICE = "--force-new-cluster";
  private static final String EXISTING = "--initial-cluster-state=existing";

  /** The number of operator mistakes in a run. Only two, because a member refuses a third repair within ten minutes. */
  private static final int MISTAKES = 2;

  private final StoreRun run;
  private final SplittableRandom random;
  private final SimMembers site;

  /** The present machine of each member, by name. */
  private final Map<String, SimMember> members = new TreeMap<>();

  private final Set<String> stagingHosts = new HashSet<>();
  private final Map<SimMember, String> lastErrors = new HashMap<>();

  /** All keys after the latest write. None is ever changed, and a fork keeps their revisions, but not the history. */
  private List<KeyValue> written = List.of();

  Relocations(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.site = new SimMembers(run.world());
    site.addListener(this);
    site.observeDials((from, to) ->
        run.check(
            stagingHosts.contains(from) == stagingHosts.contains(to),
            "CopiesStayApart",
            "%s dials %s",
            from,
            to));
  }

  /** Blocks until the cluster has recovered from all mistakes. */
  void run() {
    IntStream.rangeClosed(1, random.nextInt(4) == 0 ? 5 : 3)
        .forEach(n -> members.put("n" + n, newMachine("host")));
    members.keySet().forEach(name -> start(name, members));
    awaitService();
    for (int mistake = 0; mistake < MISTAKES; mistake++) {
      switch (random.nextInt(5)) {
        case 0, 1 -> move();
        case 2, 3 -> copy();
        default -> mountWrongVolume();
      }
      awaitService();
    }
    site.all().forEach(SimMember::crash);
  }

  private void move() {
    List<String> names = some();
    String all = members.values().stream().map(SimMember::peerUrl).collect(Collectors.joining(","));
    for (String name : names) {
      SimMember from = machine(name);
      from.stop();
      await(() -> !from.isUp(), from, "doesn't stop");
      members.put(name, newMachine("host"));
      machine(name).copyDiskFrom(from);
    }
    if (random.nextInt(3) == 0) {
      machine(names.get(0)).damageState();
    }
    for (String name : names) {
      String declaration = "--balsa-moved-from=" + all;
      if (random.nextBoolean()) {
        declaration =
            MOVE_ADVICE
                .matcher(refusal(start(name, members), "last ran at"))
                .results()
                .findFirst()
                .orElseThrow()
                .group();
      }
      start(name, members, declaration);
    }
    SimMember unlucky = machine(some().get(0));
    run.sleep(random.nextLong(3 * electionNanos()));
    unlucky.losePower();
    unlucky.restart();
    for (String name : names) {
      awaitReady(machine(name));
      MemberContext member = context(machine(name));
      String listed =
          member.node().status().committedMembership().endpoints().get(member.self().toNodeId());
      run.check(
          machine(name).peerUrl().equals(listed),
          "ReadyIsReachable",
          "%s is listed at %s",
          machine(name),
          listed);
    }
    awaitService();
    // Restart the members without the flags of the move, which they must no longer need.
    site.all().forEach(SimMember::losePower);
    members.forEach((name, machine) ->
        machine.start(List.of("--name=" + name, "--initial-advertise-peer-urls=")));
    run.reach("members moved");
  }

  /**
   * Starts copies of some members on new machines, with flags that name only the copies. Sometimes wrongly declares a copy as a
   * move.
   */
  private void copy() {
    Map<String, SimMember> copies = new TreeMap<>();
    for (String name : some()) {
      SimMember copy = newMachine("staging");
      stagingHosts.add(copy.name());
      copy.copyDiskFrom(machine(name));
      copies.put(name, copy);
    }
    List<SimMember> forks = new ArrayList<>();
    copies.forEach((name, copy) -> {
      boolean isDamaged = random.nextInt(3) == 0 && copy.damageState();
      refusal(start(name, copies), FORK_ADVICE);
      if (random.nextBoolean()) {
        start(name, copies, "--balsa-moved-from=" + machine(name).peerUrl());
      } else if (!isDamaged) {
        start(name, copies, FORK_ADVICE);
        forks.add(copy);
      }
    });
    for (SimMember fork : forks) {
      awaitData(fork);
      run.check(
          context(fork).clusterId() != context(machine("n1")).clusterId(),
          "CopiesStayApart",
          "%s has its original's cluster id",
          fork);
      run.reach("copy forked");
    }
    run.sleep(random.nextLong(8 * electionNanos()));
    copies.values().forEach(SimMember::losePower);
    copies.values().forEach(SimMember::restart);
    awaitService();
    copies.values().forEach(SimMember::crash);
  }

  /** Swaps a member's volume with that of another member, or of another cluster's member of the same name. */
  private void mountWrongVolume() {
    List<String> names = some().stream().limit(2).toList();
    String name = names.get(0);
    SimMember other = names.size() == 2 ? machine(names.get(1)) : newMachine("foreign");
    if (names.size() == 1) {
      start(name, Map.of(name, other));
      awaitReady(other);
    }
    swap(machine(name), other);
    for (String confused : names) {
      String declaration = "--balsa-moved-from=" + (names.size() == 2 ? other.peerUrl() : "");
      refusal(start(confused, members, EXISTING, declaration), "the right volume");
    }
    swap(machine(name), other);
    names.forEach(mended -> start(mended, members));
    run.reach("wrong volume refused");
  }

  private static void swap(SimMember one, SimMember other) {
    one.crash();
    other.crash();
    MemoryDisk ofOne = one.disk().copy();
    one.copyDiskFrom(other);
    other.disk().restore(ofOne);
  }

  @CanIgnoreReturnValue
  private static MemberProcess start(String name, Map<String, SimMember> cluster, String... more) {
    List<String> flags = new ArrayList<>(List.of(more));
    flags.add("--name=" + name);
    flags.add(
        cluster.entrySet().stream()
            .map(member -> member.getKey() + "=" + member.getValue().peerUrl())
            .collect(Collectors.joining(",", "--initial-cluster=", "")));
    return Objects.requireNonNull(cluster.get(name)).start(flags);
  }

  /** Waits for the process to exit, checks that its error contains the advice, and returns the error. */
  @CanIgnoreReturnValue
  private String refusal(MemberProcess process, String advice) {
    await(process.exited()::isDone, process.member(), "isn't refused");
    String error = process.exited().join().message();
    run.check(
        error.contains(advice),
        "ErrorsAdvise",
        "%s exits without '%s': %s",
        process,
        advice,
        error);
    return error;
  }

  /** Waits until all members have the earlier writes and a new one, and have had time to store the member list. */
  private void awaitService() {
    members.values().forEach(this::awaitData);
    SimMember writer = machine(some().get(0));
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + run.now()));
    repeat(writer, () -> context(writer).router().propose(KvCommand.newBuilder().setPut(put)));
    written = keys(writer, 0);
    members.values().forEach(this::awaitData);
    run.sleep(3 * electionNanos());
  }

  private void awaitData(SimMember member) {
    awaitReady(member);
    repeat(member, () -> context(member).router().readBarrier());
    if (!written.isEmpty()) {
      long revision = written.stream().mapToLong(KeyValue::getModRevision).max().orElseThrow();
      run.check(
          written.equals(keys(member, revision)), "OneHistory", "%s lacks %s", member, written);
    }
  }

  /** Returns the keys that were written through a revision; all for 0. */
  private static List<KeyValue> keys(SimMember member, long through) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    try (ReadView view = context(member).state().view()) {
      return view.range(
              RangeRequest.newBuilder()
                  .setKey(all)
                  .setRangeEnd(all)
                  .setMaxModRevision(through)
                  .build())
          .getKvsList();
    }
  }

  private void repeat(SimMember member, Supplier<CompletableFuture<?>> call) {
    for (int attempt = 1;
        run.await(call.get().handle((done, failure) -> failure != null));
        attempt++) {
      run.check(attempt < 10, "Liveness", "%s doesn't serve", member);
      run.sleep(electionNanos());
    }
  }

  private void awaitReady(SimMember member) {
    await(member::isReady, member, "isn't ready");
  }

  private void await(BooleanSupplier condition, SimMember member, String problem) {
    run.awaitNone(() ->
        condition.getAsBoolean()
            ? Optional.empty()
            : Optional.of(member + " " + problem + "; last exit: " + lastErrors.get(member)));
  }

  @Override
  public void onExited(MemberProcess process, Exit exit) {
    lastErrors.put(process.member(), exit.message());
  }

  private List<String> some() {
    return random
        .ints(1, members.size() + 1)
        .distinct()
        .limit(1 + random.nextInt(members.size()))
        .mapToObj(n -> "n" + n)
        .toList();
  }

  private SimMember newMachine(String kind) {
    return site.create(kind + site.all().size());
  }

  private SimMember machine(String name) {
    return Objects.requireNonNull(members.get(name));
  }

  private long electionNanos() {
    return site.electionTimeout().toNanos();
  }

  private static MemberContext context(SimMember member) {
    return member.engine().orElseThrow().context();
  }
}
