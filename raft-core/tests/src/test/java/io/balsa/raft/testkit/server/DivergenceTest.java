package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.testkit.disk.InterceptedDisk;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas that compute different things, and replicas that only seem to. */
@Tag("slow")
final class DivergenceTest extends DivergingAccounts {
  public interface Tags {
    Set<Integer> add(int tag);

    void dropAny();
  }

  /** A set of tags that iterates in a different order on each host. Only {@link #dropAny} makes the state depend on that order. */
  public static final class HashedTags implements Tags, Savable<Set<Integer>> {
    private final Set<Integer> tags;

    HashedTags(String host) {
      tags = new HashSet<>(16 << Servers.FIRST.indexOf(host));
    }

    @Override
    public Set<Integer> add(int tag) {
      if (!tags.add(tag)) {
        throw new IllegalArgumentException("already in " + tags);
      }
      return save();
    }

    @Override
    public void dropAny() {
      tags.remove(tags.iterator().next());
    }

    @Override
    public Set<Integer> save() {
      return new LinkedHashSet<>(tags);
    }

    @Override
    public void load(Set<Integer> saved) {
      tags.clear();
      tags.addAll(saved);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "CLOCK,RESULT",
    "CLOCK,STATE",
    "RANDOM,RESULT",
    "RANDOM,STATE",
    "HASH_ORDER,RESULT",
    "HASH_ORDER,STATE"
  })
  void leaderKeepsServingIfAllReplicasDiffer(Code code, Effect where) {
    release = code;
    effect = where;
    install();
    withdraw();

    assertThat(diverged()).hasSize(2).doesNotContain(leader());
    assertThat(status().health()).isEqualTo(ClusterStatus.Health.DEGRADED);
    assertThat(Servers.FIRST).allMatch(host -> servers.server(host).whyNotReady().isEmpty());
    servers.add(GROUP, 1);
    assertAllHostsServe(totalOn(leader()));
    assertRepairLeaves(totalOn(leader()));
  }

  /** Returns a switch that leaves no room for new files, except in the log and the snapshots. */
  private AtomicBoolean mountFillableDisks(Disk.Access... needNoRoom) {
    AtomicBoolean isFull = new AtomicBoolean();
    servers.mounts =
        disk ->
            new InterceptedDisk(disk) {
              @Override
              protected boolean intercept(Call call) {
                return false;
              }

              @Override
              public File open(Path file, Access access) throws IOException {
                if (isFull.get()
                    && !List.of(needNoRoom).contains(access)
                    && !file.startsWith(Servers.DATA.resolve("log"))
                    && !file.startsWith(Servers.DATA.resolve("snapshots"))) {
                  throw new IOException("No space left on device");
                }
                return super.open(file, access);
              }
            };
    return isFull;
  }

  /** The file keeps the replica in quarantine after a restart. */
  @Test
  void divergenceIsRecordedOnceAFullDiskHasRoomAgain() throws IOException {
    AtomicBoolean isFull = mountFillableDisks(Disk.Access.READ); // as with copy on write
    release = Code.RANDOM;
    install();
    isFull.set(true);
    withdraw();
    String host = diverged().get(0);
    assertThat(servers.records(host).diverged()).isEmpty();

    isFull.set(false);
    idle();

    assertThat(servers.records(host).diverged()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"CHANGED,RESULT", "CHANGED,EVENT", "CHANGED,STATE", "REFUSING,RESULT"})
  void hostWithAChangedCommandIsNeverReadyUntilItGoesBack(Code code, Effect where) {
    effect = where;
    install();
    servers.add(GROUP, -30);
    restart(code, "n1");
    for (int millis = 0; millis < 4000; millis++) {
      assertThat(servers.server("n1").whyNotReady()).isPresent();
      world.sleep(World.MILLI);
    }

    restart(code, "n1");
    idle();
    assertThat(servers.server("n1").whyNotReady().orElseThrow()).contains(Account.class.getName());
    assertThat(diverged()).containsExactly("n1");
    assertAllHostsServe(70);
    restart(Code.CORRECT, "n1");
    servers.awaitReady();
  }

  @Test
  void oddLeaderHandsOverAndNamesTheEntries() {
    install();
    String odd = leader();
    restart(Code.CHANGED, odd);
    servers.awaitReady();
    servers.admin().transferLeadership(GROUP, odd);
    idle();
    long index = node(odd).status().lastIndex() + 1;
    assertThat(leader()).isEqualTo(odd);
    withdraw();

    assertThat(diverged()).containsExactly(odd).doesNotContain(leader());
    assertThat(alarms).hasSize(1);
    Matcher range = Pattern.compile("entries (\\d+) to (\\d+)").matcher(alarms.get(0));
    assertThat(range.find()).isTrue();
    assertThat(Long.parseLong(range.group(1))).isBetween(index - 10, index);
    assertThat(Long.parseLong(range.group(2))).isBetween(index, index + 5);
    assertAllHostsServe(70);
  }

  @ParameterizedTest
  @EnumSource(names = {"RESULT", "STATE"})
  void upgradeThatIgnoresTheAlarmLosesNothing(Effect where) {
    effect = where;
    install();
    withdraw();
    restart(Code.CHANGED, "n1", "n2");
    idle();
    assertThat(diverged()).containsExactly("n1", "n2");

    restart(Code.CHANGED, "n3");
    idle();
    assertAllHostsServe(70);
    assertRepairLeaves(70);
  }

  @Test
  void onlyAnAdministratorGivesUpASilentHistory() {
    release = Code.RANDOM;
    install();
    withdraw();
    String holder = leader();
    String kept = diverged().get(0);
    servers.crash(holder);
    idle();
    assertThatThrownBy(() -> world.join(readAt(kept)))
        .hasStackTraceContaining("no replica that serves");
    assertThatThrownBy(() -> servers.admin().repairGroup(GROUP))
        .hasMessageContaining("name the host");

    assertThatThrownBy(() -> servers.admin().repairGroup(GROUP, kept))
        .hasMessageContaining("needs the vote");
    long total = totalOn(kept);
    assertThat(servers.add(GROUP, 1)).isEqualTo(total + 1);
    servers.start(holder);
    idle();
    assertRepairLeaves(total + 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restartedOneOfTwoDataReplicasIsTheOddOne(boolean hasWitness) {
    effect = Effect.STATE;
    settings =
        (host, builder) -> {
          builder.replicas(hasWitness ? 3 : 2);
          if (hasWitness && host.equals("n3")) {
            builder.witness();
          }
        };
    install();
    withdraw();
    String odd = leader();
    restart(Code.CHANGED, odd);
    idle();

    assertThat(diverged()).containsExactly(odd);
    assertAllHostsServe(70);
    accounts.keySet().retainAll(status().places());
    assertRepairLeaves(70);
  }

  @Test
  void divergedReplicaSpreadsNothingAfterItsRestart() {
    effect = Effect.STATE;
    install();
    restart(Code.CHANGED, "n1");
    servers.awaitReady();
    servers.admin().transferLeadership(GROUP, "n2");
    idle();
    servers.crash("n3");
    servers.add(GROUP, -30);
    world.join(node("n1").compactLog(world.join(node("n1").readBarrier()))); // before the verdict
    idle();
    servers.add(GROUP, 1); // Only a later write makes the compaction durable.
    idle();
    servers.crash("n2");
    restart(Code.CORRECT, "n1");
    servers.start("n3");
    CompletableFuture<Bytes> read = readAt("n1");
    idle();

    assertThat(node("n1").status().firstIndex()).isGreaterThan(1);
    assertThat(totalOn("n1")).isEqualTo(101);
    assertThat(world.join(read).getLong(0)).as("the older state of n3").isEqualTo(100);
    assertThat(node("n3").status().firstIndex()).as("n3 has installed no snapshot").isOne();
    servers.start("n2");
    idle();
    assertRepairLeaves(71);
  }

  /** After the restart, n1 leads. It can't commit the verdict again before n3 has caught up, which needs a snapshot. */
  @Test
  void quarantineSurvivesACrashWithAFullDisk() throws IOException {
    AtomicBoolean isFull = mountFillableDisks(Disk.Access.READ, Disk.Access.WRITE);
    effect = Effect.STATE;
    install();
    restart(Code.CHANGED, "n1");
    servers.awaitReady();
    servers.admin().transferLeadership(GROUP, "n2");
    idle();
    servers.crash("n3");
    servers.add(GROUP, 5);
    servers.add(GROUP, -30);
    world.join(node("n1").compactLog(world.join(node("n1").readBarrier())));
    world.sleep(World.SECOND);
    servers.add(GROUP, 1); // Only a later write makes the compaction durable.
    world.sleep(World.SECOND);
    isFull.set(true);
    for (int tenths = 0; alarms.isEmpty() && tenths < 150; tenths++) {
      world.sleep(100 * World.MILLI);
    }
    assertThat(alarms).singleElement().asString().contains("another state");
    world.sleep(100 * World.MILLI);
    servers.crash("n1", "n2");
    assertThat(servers.records("n1").diverged()).containsValue(GROUP);

    isFull.set(false);
    servers.start("n1");
    servers.start("n3");
    CompletableFuture<Bytes> read = readAt("n1");
    idle();

    assertThat(totalOn("n1")).isGreaterThan(100);
    assertThat(node("n1").status().firstIndex()).isGreaterThan(1);
    assertThat(node("n3").status().firstIndex()).as("n3 has installed no snapshot").isOne();
    assertThat(world.join(read).getLong(0)).as("the older state of n3").isEqualTo(100);
    servers.start("n2");
    idle();
    assertRepairLeaves(76);
    assertThat(servers.records("n1").diverged()).isEmpty();
  }

  @Test
  void divergedLeaderArchivesNothing(@TempDir Path archive) {
    release = Code.RANDOM;
    settings = (host, builder) -> builder.archive(archive);
    install();
    withdraw();
    servers.crash(leader());
    idle();

    assertThat(
            Objects.requireNonNull(servers.server(leader()).archivers().get(GROUP))
                .status()
                .isActive())
        .isFalse();
  }

  @Test
  void moveKeepsTheLastReplicaWithTheHistory() {
    install();
    withdraw();
    List<String> places = status().places();
    restart(Code.CHANGED, places.get(0), places.get(1));
    idle();
    servers.admin().setReplicas(2);
    servers.admin().removeHost(places.get(2));
    idle();

    assertThat(servers.add(GROUP, 1)).isEqualTo(71);
    assertRepairLeaves(71);
  }

  /** Makes all replicas but that on n3 diverge, so that only n3 keeps the acknowledged total of 70. */
  private void divergeInStateExceptN3() {
    effect = Effect.STATE;
    install();
    withdraw();
    restart(Code.CHANGED, "n1", "n2");
    idle();
  }

  @Test
  void moveWaitsForTheComparisonOfTheNewReplica() {
    effect = Effect.STATE;
    settings = (host, builder) -> builder.replicas(1);
    install();
    withdraw();
    release = Code.CHANGED;
    Servers.FIRST.forEach(host -> digestSeconds.put(host, 6L));
    servers.admin().removeHost(leader());
    idle();
    idle();

    assertThat(diverged()).hasSize(1);
    assertThat(totalOn(leader())).isEqualTo(70);
  }

  @Test
  void replayDoesNotVouchForDivergedReplicas() {
    divergeInStateExceptN3();
    releases.put("n3", Code.CHANGED);
    servers.wipe("n3");
    idle();
    idle();

    assertThat(servers.admin().status().pending().toString()).contains("no longer computes");
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n3"})
  void failedDigestEndsNoQuarantine(String host) {
    divergeInStateExceptN3();
    failingDigests.add(host);
    servers.add(GROUP, 1);
    idle();

    assertThat(diverged()).containsExactly("n1", "n2");
    failingDigests.clear();
    assertRepairLeaves(71);
  }

  @Test
  void lastAgreeingReplicaKeepsItsAnswersAcrossACrash() {
    release = Code.RANDOM;
    install();
    withdraw();
    String holder = leader();
    long answered = servers.add(GROUP, -30);
    restart(Code.CORRECT, holder);
    idle();

    assertAllHostsServe(answered);
  }

  @Test
  void closeSavesTheCommandsSinceTheLastComparison() {
    effect = Effect.STATE;
    releases.put("n1", Code.CHANGED);
    install();
    withdraw();
    servers.add(GROUP, -30);
    for (String host : List.of("n2", "n3")) {
      world.join(node(host).readBarrier());
      world.join(
          servers.on(
              host,
              server -> {
                server.close();
                return true;
              }));
    }
    restart(Code.CHANGED, "n2", "n3");
    idle();

    assertAllHostsServe(40);
  }

  @Test
  void quarantinedLeaderEndsNoSession() {
    settings = (host, builder) -> builder.sessionTtl(Duration.ofSeconds(4));
    divergeInStateExceptN3();
    var session = world.join(servers.client().group(GROUP).openSession());
    servers.crash("n3");
    idle();
    servers.start("n3");
    idle();

    assertThat(world.join(session.propose(Bytes.ofLong(1)))).isEqualTo(Bytes.ofLong(0));
  }

  @Test
  void subscriberOfTheOddReplicaReadsAgain() {
    effect = Effect.EVENT;
    releases.put("n1", Code.CHANGED);
    install();
    List<Long> seen = new ArrayList<>();
    servers.add(GROUP, -30);
    var _ =
        servers
            .server("n1")
            .group(GROUP)
            .events()
            .follow(Bytes.EMPTY, state -> seen.add(state.getLong(0)), event -> {});
    idle();
    idle();

    assertThat(seen).containsExactly(100L, 70L);
  }

  @Test
  void recoveryAsksBeforeItGivesUpTheLongerLogOfADivergedReplica() {
    settings = (host, builder) -> builder.replicas(5);
    releases.put("n1", Code.CHANGED);
    install();
    servers.grow("n4", "n5");
    servers.crash("n2");
    withdraw();
    servers.add(GROUP, 1);
    idle();
    servers.crash("n1", "n3", "n4", "n5");
    List.of("n1", "n2").forEach(servers::start);
    idle();

    assertThatThrownBy(() -> servers.admin().recover(List.of("n3", "n4", "n5")))
        .hasMessageContaining("Name the one to give up");
    assertThat(servers.admin().recover(List.of("n2", "n3", "n4", "n5"))).contains(GROUP);
    idle();
    assertThat(servers.add(GROUP, 1)).as("a correct host has replayed the log of n1").isEqualTo(72);
  }

  @Test
  void leaderDecidesWithoutItsOwnHangingDigest() {
    effect = Effect.STATE;
    install();
    withdraw();
    List<String> places = status().places();
    digestSeconds.put(places.get(0), 3600L);
    restart(Code.CHANGED, places.get(1));
    world.sleep(40 * World.SECOND);

    assertThat(diverged()).containsExactly(places.get(1));
  }

  @Test
  void equalStatesRaiseNoAlarmAndAnIdleGroupWritesNothing() {
    effect = Effect.STATE;
    install();
    assertThatThrownBy(() -> servers.add(GROUP, 0)).hasMessageContaining("nothing to add");
    servers.add(GROUP, -30);
    world.join(node("n1").takeSnapshot());
    restart(Code.CORRECT, "n1");
    servers.awaitReady();
    servers.wipe("n2");
    servers.awaitReady();
    servers.client().close();
    idle();
    long lastIndex = node("n1").status().lastIndex();
    idle();

    assertThat(digests).isPositive();
    assertThat(alarms).isEmpty();
    assertThat(node("n1").status().lastIndex()).isEqualTo(lastIndex);
  }

  @Test
  void differentWritesCountOnlyIfTheContentsDiffer() {
    effect = Effect.STATE;
    digestsWrites = true;
    install();
    withdraw();
    assertThat(digests).isZero();

    restart(Code.EQUIVALENT, "n1");
    servers.awaitReady();
    withdraw();
    assertThat(alarms).isEmpty();

    restart(Code.CHANGED, "n2");
    idle();
    assertThat(diverged()).containsExactly("n2");
    assertRepairLeaves(40);
  }

  @Test
  void longScansDontDelayTheComparisonsOfOtherGroups() {
    List<String> large = List.of("large-1", "large-2");
    digestSeconds.put("large", 3600L);
    settings =
        (host, builder) ->
            large.forEach(name ->
                builder.group(
                    name,
                    directory ->
                        new Account("large") {
                          @Override
                          public OptionalLong digestWrites() {
                            return OptionalLong.of(host.hashCode());
                          }
                        }));
    effect = Effect.STATE;
    install();
    large.forEach(name -> servers.add(name, 1));
    idle();
    int before = digests;
    withdraw();

    assertThat(digests - before).isEqualTo(3);
  }

  @Test
  void restartedMajorityWaitsForASlowReplica() {
    effect = Effect.STATE;
    install();
    withdraw();
    List<String> places = status().places();
    digestSeconds.put(places.get(2), 20L);
    restart(Code.CHANGED, places.get(0), places.get(1));
    servers.admin().transferLeadership(GROUP, places.get(0));
    world.sleep(30 * World.SECOND);

    assertThat(diverged()).containsExactlyInAnyOrder(places.get(0), places.get(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lateReportOverturnsARestartedMajority(boolean isBusy) {
    effect = Effect.STATE;
    install();
    withdraw();
    List<String> places = status().places();
    digestSeconds.put(places.get(2), 50L);
    restart(Code.CHANGED, places.get(0), places.get(1));
    servers.admin().transferLeadership(GROUP, places.get(0));
    for (int i = 0; i < 20 && alarms.isEmpty(); i++) {
      if (isBusy) {
        servers.add(GROUP, 1);
      }
      idle();
    }

    assertThat(diverged()).containsExactlyInAnyOrder(places.get(0), places.get(1));
    assertThat(alarms).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"RESULT", "STATE"})
  void replicaThatWasCutOffOverturnsARestartedMajority(Effect where) {
    effect = where;
    install();
    idle();
    servers.add(GROUP, -30);
    world.join(node("n3").readBarrier());
    servers.network.cut(LinkSets.between(List.of("n3"), Servers.FIRST), 3600 * World.SECOND);
    restart(Code.CHANGED, "n1", "n2");
    for (int round = 0; round < 3; round++) {
      servers.add(GROUP, 1);
      idle();
    }
    assertThat(servers.server("n1").whyNotReady()).isEmpty();
    servers.network.healAll();
    idle();

    assertThat(diverged()).containsExactly("n1", "n2");
    assertThat(alarms).hasSize(2);
    assertRepairLeaves(73);
  }

  @Test
  void lateReportBreaksATieAgainstTheLeader() {
    effect = Effect.STATE;
    releases.put("n1", Code.CHANGED);
    install();
    servers.admin().transferLeadership(GROUP, "n1");
    digestSeconds.put("n3", 50L);
    withdraw();
    world.sleep(30 * World.SECOND);
    assertThat(diverged()).containsExactly("n2");

    world.sleep(60 * World.SECOND); // The end of the idle session has begun another round.
    assertThat(diverged()).containsExactly("n1");
  }

  @Test
  void provisionalAgreementOutweighsALaterRestart() {
    effect = Effect.STATE;
    install();
    withdraw();
    servers.crash("n3");
    restart(Code.CORRECT, "n1", "n2");
    idle();
    restart(Code.CHANGED, "n1");
    releases.put("n3", Code.CHANGED);
    servers.start("n3");
    idle();

    assertThat(diverged()).containsExactly("n1", "n3");
  }

  @Test
  void backupOfADivergedGroupRestoresItsHistory(@TempDir Path archive) {
    settings = (host, builder) -> builder.archive(archive);
    install();
    withdraw();
    restart(Code.CHANGED, "n1", "n2");
    idle();
    servers.admin().deleteGroup(GROUP);
    servers.awaitReady();
    Servers.FIRST.forEach(host -> releases.put(host, Code.CHANGED));
    alarms.clear();
    servers.admin().restoreGroup(GROUP, Instant.MAX);
    servers.awaitReady();

    assertAllHostsServe(70);
    assertThat(alarms).isEmpty();
  }

  @Test
  void hashOrderOfAnObjectCountsOnlyIfItChangesTheState() {
    settings =
        (host, builder) ->
            builder.group("tags", ReplicatedObject.hosting(Tags.class, () -> new HashedTags(host)));
    install();
    Tags tags = ReplicatedObject.of(servers.client().group("tags"), Tags.class).sync();
    List.of(3, 17, 34).forEach(tags::add);
    assertThatThrownBy(() -> tags.add(3)).hasMessageContaining("already in");
    idle();
    assertThat(alarms).isEmpty();

    tags.dropAny();
    idle();
    assertThat(alarms)
        .hasSize(2)
        .allMatch(alarm -> alarm.contains("HashedTags has computed another state"));
  }

  @Test
  void failingDigestStopsNothing() {
    install();

    assertThat(servers.add(GROUP, Long.MAX_VALUE - 100)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void expensiveDigestsAreRareButDoNotWaitForCheapOnes() {
    effect = Effect.STATE;
    Servers.FIRST.forEach(host -> digestSeconds.put(host, 1L));
    settings = (host, builder) -> builder.group("cheap", directory -> new Servers.Counter());
    install();
    for (int i = 0; i < 300; i++) {
      servers.add("cheap", 1);
      servers.add(GROUP, 1);
      world.sleep(300 * World.MILLI);
    }

    assertThat(digests).as("two rounds of three replicas").isEqualTo(6);
  }

  @Test
  void switchStopsAndResumesTheComparisons() {
    settings = (host, builder) -> builder.compareReplicas(false);
    effect = Effect.STATE;
    install();
    withdraw();
    restart(Code.CHANGED, "n1");
    servers.awaitReady();
    assertThat(digests).isZero();

    settings = (host, builder) -> {};
    restart(Code.CHANGED, "n1");
    restart(Code.CORRECT, "n2", "n3");
    idle();
    withdraw();
    assertThat(diverged()).containsExactly("n1");
  }

  @Test
  void failedReplicaNamesTheApplicationsClass() {
    releases.put("n1", Code.FAILING);
    install();
    withdraw();

    assertThat(status().problems().toString())
        .contains(Account.class.getName())
        .doesNotContain("SessionStateMachine");
  }
}
