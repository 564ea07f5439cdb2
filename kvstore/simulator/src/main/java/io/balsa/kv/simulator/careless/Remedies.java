package io.balsa.kv.simulator.careless;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.model.Membership;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the complaints of members that don't serve, and does what they advise. It knows nothing about the mistakes. Blocks. */
final class Remedies {
  /** How long the operator waits for the members to serve: longer than a repair waits for its quorum. */
  private static final long PATIENCE_NANOS = 25 * World.SECOND;

  private static final int ROUNDS_MAX = 8;

  private final StoreRun run;
  private final List<SimMember> members;
  private final Supervisor supervisor;
  private final OneHistory history;

  Remedies(StoreRun run, List<SimMember> members, Supervisor supervisor, OneHistory history) {
    this.run = run;
    this.members = members;
    this.supervisor = supervisor;
    this.history = history;
  }

  /**
   * Returns when all members serve and vote.
   *
   * @param backups for a restore if no member has a readable state; empty if nothing excuses a restore
   */
  void awaitService(List<MemoryDisk> backups) {
    for (int round = 1; ; round++) {
      history.forgetWhoServes();
      if (run.world()
          .await(
              () -> {
                members.forEach(this::allowRefill);
                return members.stream().allMatch(this::servesAndVotes);
              },
              PATIENCE_NANOS)) {
        return;
      }
      run.check(round < ROUNDS_MAX, "Liveness", "the advice doesn't help: %s", complaints());
      history.forgetWhoServes();
      run.sleep(4 * run.electionNanos());
      run.world().trace().note("careless", this::complaints);
      followAdvice(backups);
    }
  }

  private boolean servesAndVotes(SimMember member) {
    if (!history.serves(member)) {
      return false;
    }
    Membership membership = OneHistory.context(member).node().status().committedMembership();
    return membership.voters().size() == members.size() && !membership.isJoint();
  }

  private void allowRefill(SimMember member) {
    if (!member.isReady()
        && advises(member, "refill-empty-directory")
        && !advises(member, "with an empty directory")
        && supervisor.allowRefill(member)) {
      run.reach("advice: refill");
      supervisor.kill(List.of(member));
      supervisor.start(List.of(member));
    }
  }

  private void followAdvice(List<MemoryDisk> backups) {
    Optional<SimMember> serving = members.stream().filter(history::serves).findFirst();
    Optional<SimMember> outsider =
        members.stream()
            .filter(member ->
                !history.serves(member)
                    && advises(member, "empty director", "member add", "disk is probably failing"))
            .findFirst();
    if (serving.isPresent() && outsider.isPresent()) {
      joinEmpty(outsider.get(), serving.get());
    } else if (members.stream().anyMatch(member -> advises(member, "restore.md"))) {
      run.check(!backups.isEmpty(), "MinorityHeals", "%s", complaints());
      restore(backups);
    }
  }

  private void joinEmpty(SimMember member, SimMember via) {
    run.reach("advice: join with an empty directory");
    run.check(
        advises(member, "refill-empty-directory", "member add", "disk is probably failing"),
        "ErrorsAdvise",
        "the advice doesn't say how %s joins: %s",
        member,
        supervisor.complaint(member));
    supervisor.kill(List.of(member));
    member.wipe();
    supervisor.add(member, via);
    supervisor.declareExisting();
    supervisor.allowRefill(member);
    supervisor.start(List.of(member));
  }

  private void restore(List<MemoryDisk> backups) {
    run.reach("advice: restore");
    supervisor.kill(members);
    history.excuseUntil(run.now());
    List<MemoryDisk> sources =
        Stream.concat(members.stream().map(member -> member.disk().copy()), backups.stream())
            .toList();
    run.check(
        sources.stream()
            .anyMatch(source -> members.stream().allMatch(member -> tryRestore(member, source))),
        "Liveness",
        "no directory can be restored");
    supervisor.start(members);
  }

  private boolean tryRestore(SimMember member, MemoryDisk source) {
    String error =
        run.await(
            member
                .restore(source, members)
                .handle((done, failure) -> Objects.toString(failure, "")));
    run.check(
        error.isEmpty()
            || error.contains("Use another member's directory")
            || error.contains("contains no member"),
        "ErrorsAdvise",
        "%s",
        error);
    return error.isEmpty();
  }

  private boolean advises(SimMember member, String... phrases) {
    return Stream.of(phrases).anyMatch(supervisor.complaint(member)::contains);
  }

  private String complaints() {
    return members.stream()
        .map(member ->
            "\n"
                + member
                + (history.serves(member) ? " serves" : ": " + supervisor.complaint(member)))
        .collect(Collectors.joining());
  }
}
