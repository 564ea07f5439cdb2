package io.balsa.examples.chaos.limits;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.LogTail;
import io.balsa.kv.testkit.process.ProcessRef;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code examples/tools/run mass-delete}: checks that the cluster survives the deletion of very many keys at once. */
@Command(
    name = "mass-delete",
    description =
        """
        Fills three members with keys, and deletes them with one call. Checks that a watcher receives \
        every event, a renewed lease of 10 s lives, no member exits, no election starts unless the \
        leader is killed, and the members' hashes agree.\
        """,
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class MassDelete implements Callable<Integer> {
  private static final int PUTS_PER_TXN = 1_000;
  private static final int VALUE_BYTES = 8;
  private static final String HEAP = "80m";

  /** A member is killed once the deletion has taken this fraction of the CPU time that the puts took. */
  private static final int KILL_AT_ONE_IN = 10;

  private static final Pattern LEADERSHIP =
      Pattern.compile("leader|election|no progress|in one task");

  private enum Kill {
    NONE,
    LEADER,
    FOLLOWER,
    WATCHED
  }

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "The number of keys (default: 5000000).")
  private int count = 5_000_000;

  @Option(
      names = "--kill",
      paramLabel = "MEMBER",
      description =
          """
          Kill and restart the watcher's member: the leader or a follower while it applies the deletion, \
          or a follower that has sent a third of the events (watched). Default: none.\
          """)
  private Kill kill = Kill.NONE;

  @Parameters(paramLabel = "FLAG", description = "Further flags of the members, after --.")
  private List<String> flags = new ArrayList<>();

  private final Narrator narrator = new Narrator(System.out);

  MassDelete() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new MassDelete(), args);
  }

  @Override
  public Integer call() {
    Testbed.require(count >= 1, "--keys must be at least 1, not %d", count);
    ServerProgram server = ServerProgram.balsa().withEnvironment(Map.of("BALSA_HEAP", HEAP));
    Cluster.Builder builder = Cluster.of(server).flags(List.of("--max-txn-ops=" + PUTS_PER_TXN));
    try (Cluster cluster = builder.flags(flags).start();
        Testbed testbed = new Testbed(cluster)) {
      narrator.step("start", "%s; heap %s; files in %s", cluster, HEAP, cluster.dir());
      Optional<String> violation = testbed.firstViolation(() -> run(testbed), () -> "");
      if (violation.isPresent()) {
        cluster.keepFiles();
        narrator.say(cluster.logs());
        narrator.say(leadershipLines(testbed));
        narrator.failure("FAILED " + violation.get() + "\ndata and logs: " + cluster.dir());
        return 1;
      }
      narrator.say("PASSED");
      return 0;
    }
  }

  private void run(Testbed testbed) {
    NumberedKeys keys = new NumberedKeys("/registry/events/", count, 0, VALUE_BYTES);
    ClusterMember sample = testbed.members().get(0).member();
    Duration cpuAtStart = sample.process().cpuTime();
    long written = keys.write(testbed, PUTS_PER_TXN, 0);
    testbed.members().forEach(each -> each.member().awaitRevision(written));
    Duration cpuOfPuts = sample.process().cpuTime().minus(cpuAtStart);
    narrator.step("fill", "%,d keys", count);

    testbed.expectCommandsOf(count);
    RenewedLease lease = new RenewedLease(testbed);
    MemberCalls leader = testbed.leader();
    StatusResponse before = Testbed.status(leader);
    MemberCalls watched = kill == Kill.LEADER ? leader : testbed.after(leader);
    var watch = keys.span().watch().setStartRevision(written + 1).setFragment(true).build();
    DeletionWatcher watcher = new DeletionWatcher(testbed, watched, keys, watch);
    MemberCalls caller = testbed.after(watched);
    Future<?> deletion = testbed.start("delete", () -> delete(testbed, caller, keys));
    if (kill == Kill.LEADER || kill == Kill.FOLLOWER) {
      awaitMiddleOfDeletion(testbed, watched, before, cpuOfPuts.dividedBy(KILL_AT_ONE_IN));
      restart(testbed, watched);
    }
    long term =
        kill == Kill.LEADER ? awaitNextLeader(testbed, caller, before) : before.getRaftTerm();
    if (kill == Kill.WATCHED) {
      Await.until("events arrive", testbed.patience(), () -> watcher.received() > count / 3);
      Testbed.require(watcher.received() < count, "the watch ended before the kill: use more keys");
      restart(testbed, watched);
    }
    Await.done(deletion);
    narrator.step("delete", "one call through %s", caller.member().name());
    narrator.step("watch", "%s", watcher.await());
    Testbed.require(testbed.count(keys.span()) == 0, "some keys remain");
    testbed.compareHashes();
    narrator.step("hashes", "equal on all members");
    narrator.step("lease", "alive; at most %.1f s between two renewals", lease.verify());
    long terms = Testbed.status(testbed.leader()).getRaftTerm() - term;
    Testbed.require(terms == 0, "the term has increased by %d under a running leader", terms);
    narrator.step("elections", "%d", term - before.getRaftTerm());
  }

  /** Returns the term of the next leader. Its election takes several terms if the votes are split or slow. */
  private static long awaitNextLeader(
      Testbed testbed, MemberCalls survivor, StatusResponse before) {
    Await.until(
        "a new leader is elected",
        testbed.patience(),
        () -> {
          StatusResponse now = Testbed.status(survivor);
          return now.getLeader() != 0 && now.getRaftTerm() > before.getRaftTerm();
        });
    return Testbed.status(survivor).getRaftTerm();
  }

  private static String leadershipLines(Testbed testbed) {
    return testbed.members().stream()
        .map(MemberCalls::member)
        .map(member ->
            LogTail.print(
                member.name() + " on leadership and stalls",
                member.logFile(),
                LEADERSHIP.asPredicate()))
        .collect(Collectors.joining());
  }

  private void delete(Testbed testbed, MemberCalls caller, NumberedKeys keys) {
    long deleted =
        testbed.patient(caller.kv()).deleteRange(keys.span().delete().build()).getDeleted();
    Testbed.require(deleted == count, "the call deleted %d of %d keys", deleted, count);
  }

  /**
   * Waits until the member is in the middle of the deletion. Measures the progress in CPU time, which doesn't depend on how busy
   * the machine is.
   */
  private static void awaitMiddleOfDeletion(
      Testbed testbed, MemberCalls victim, StatusResponse before, Duration cpu) {
    Await.until(
        "the deletion is committed",
        testbed.patience(),
        () -> Testbed.status(victim).getRaftIndex() > before.getRaftIndex());
    ProcessRef process = victim.member().process();
    Duration middle = process.cpuTime().plus(cpu);
    Await.until(
        "the deletion has begun",
        testbed.patience(),
        () -> process.cpuTime().compareTo(middle) >= 0);
    Testbed.require(
        Testbed.status(victim).getHeader().getRevision() <= before.getHeader().getRevision(),
        "the deletion ended before the kill: use more keys");
  }

  private void restart(Testbed testbed, MemberCalls victim) {
    testbed.setSick(victim);
    victim.member().kill();
    victim.member().launch();
    testbed.setSick(null);
    narrator.step("kill", "%s is starting again", victim.member().name());
  }
}
