package io.balsa.kv.simulator.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.admin.Observations;
import io.balsa.kv.proto.admin.PeerObservation;
import io.balsa.kv.proto.admin.PeerObservation.Failure;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.Feature;
import io.balsa.kv.server.Frontend;
import io.balsa.kv.server.LocalMember;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.MembersFile;
import io.balsa.kv.state.ApplyHooks;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.spi.RaftMetrics;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The life cycle of whole members in virtual time. */
@Tag("slow")
final class SimMemberTest {
  private static final long MINUTE = 60 * World.SECOND;

  @AutoClose private final World world = new World(1, Set.of("small-limits"));
  private final SimMembers machines = new SimMembers(world);
  private final List<SimMember> members = Stream.of("a", "b", "c").map(machines::create).toList();
  private final SimMember first = members.get(0);

  @Test
  void powerFailureLosesTheUnflushedStateButNoWrite() {
    startAll();
    put(0);
    List<Long> recovered = new ArrayList<>();
    machines.addListener(
        new MemberListener() {
          @Override
          public void onOpened(MemberProcess process, Engine engine) {
            recovered.add(revision(process.member()));
          }
        });
    members.forEach(SimMember::losePower);
    startAll();
    assertThat(recovered).containsExactly(1L, 1L, 1L);
    assertThat(observedByFirst().getProcess().getFollowsCrash()).isTrue();
    assertThat(observedByFirst().getProcess().getRepairedUnixMs()).isZero();
    assertThat(members).allMatch(member -> revision(member) == 2);
  }

  @Test
  void linksTellAnEndedProcessFromALostMachine() {
    startAll();
    assertThat(
            world.await(
                () ->
                    observedByFirst().getPeersList().stream()
                        .allMatch(link -> link.getInbound() && link.hasRoundTripMs()),
                MINUTE))
        .isTrue();

    members.get(1).crash();
    members.get(2).losePower();

    assertThat(
            world.await(
                () ->
                    observedByFirst().getPeersList().stream()
                        .allMatch(link -> link.getFailure() != Failure.NONE),
                10 * World.SECOND))
        .isTrue();
    assertThat(observedByFirst().getPeersList())
        .noneMatch(link -> link.getInbound() || link.getOutbound() || link.hasRoundTripMs())
        .extracting(PeerObservation::getFailure)
        .containsExactlyInAnyOrder(Failure.REFUSED, Failure.TIMEOUT);
  }

  private Observations observedByFirst() {
    return first.engine().orElseThrow().details().getObservations();
  }

  @Test
  void memberWithDamagedStateIsRefilledUnderItsId() {
    startAll();
    MemberId before = first.identity().orElseThrow().member();
    stopAndDamage();
    first.restart();
    assertThat(world.await(first::isReady, MINUTE)).isTrue();
    assertThat(first.identity().orElseThrow().member()).isEqualTo(before);
    assertThat(observedByFirst().getProcess().getFollowsCrash()).isFalse();
    assertThat(observedByFirst().getProcess().getRepairedUnixMs()).isPositive();
    assertThat(revision(first)).isEqualTo(2);
  }

  /** Any exception other than a {@code StartupException} would fail the world. */
  @Test
  void firstStartReportsEachDiskErrorAndCanBeRepeated() {
    for (int call = 1; first.disk().errors() == call - 1; call++) {
      first.wipe();
      first.disk().failCall(call);
      first.start(List.of());
      assertThat(world.await(() -> first.isReady() || !first.isUp(), MINUTE)).isTrue();
      first.crash();
      first.disk().heal();
      first.restart();
      assertThat(world.await(first::isReady, MINUTE))
          .as("after an error in call %d", call)
          .isTrue();
    }
  }

  @Test
  void damagedCopyKeepsItsDataWhileItsOriginalIsRepaired() {
    startAll();
    stopAndDamage();
    SimMember copy = machines.create("copy");
    copy.copyDiskFrom(first);
    first.restart();
    copy.start(
        List.of(
            "--name=a",
            "--initial-advertise-peer-urls=" + first.peerUrl(),
            "--initial-cluster-state=existing"));
    assertThat(world.await(() -> first.isReady() && !copy.isUp(), MINUTE)).isTrue();
    assertThat(copy.hasFlushedState()).isTrue();
  }

  @Test
  void repairSurvivesAPowerFailureBeforeEachChange() {
    startAll();
    for (int change = 1; change <= 40; change++) {
      stopAndDamage();
      first
          .disk()
          .files()
          .deleteAll(SimMember.FILES_DIR.resolve("repair")); // Lifts the rate limit.
      first.disk().beforeChange(change, first::losePower);
      world.join(first.restart().exited());
      first.restart();
      assertThat(world.await(first::isReady, MINUTE)).as("change %d", change).isTrue();
      assertThat(revision(first)).isEqualTo(1 + change);
    }
  }

  @Test
  void wipedMemberThatFindsNoPeerAtFirstIsRefilledOnlyWithTheFlag() {
    startAll();
    put(0);
    members.forEach(SimMember::crash);
    first.wipe();
    first.restart();
    assertThat(world.await(() -> first.engine().isPresent(), MINUTE)).isTrue();
    members.subList(1, 3).forEach(SimMember::restart);
    assertThat(world.await(first::isReady, MINUTE / 2)).isFalse();

    first.crash();
    first.start(List.of(SimMembers.initialCluster(members), "--balsa-refill-empty-directory"));

    assertThat(world.await(first::isReady, MINUTE)).isTrue();
    assertThat(revision(first)).isEqualTo(2);
  }

  /** The flag declares that the cluster may exist, so a silent member may be the one with the data. */
  @Test
  void wipedMajorityWithTheRefillFlagCreatesNoEmptyCluster() {
    startAll();
    put(0);
    members.forEach(SimMember::crash);
    List<SimMember> wiped = members.subList(1, 3);
    wiped.forEach(SimMember::wipe);

    List<String> flags =
        List.of(SimMembers.initialCluster(members), "--balsa-refill-empty-directory");
    wiped.forEach(member -> member.start(flags));

    assertThat(world.await(() -> wiped.stream().anyMatch(SimMember::isReady), MINUTE))
        .as("serves an empty store")
        .isFalse();
  }

  /**
   * The next start learns from this file that the member has served. And {@code TestEtcdUnixPeers} of etcd 3.7.4 deletes the
   * directory right after the ready line, which fails if a file appears meanwhile.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 20, 50, 100, 200, 500})
  void memberStoresItsMemberListBeforeItIsReady(int flushMillisMax) {
    // With slow disks, another member's change may be in the log, and not be committed yet.
    members.forEach(member -> member.disk().slowDown(0, flushMillisMax * World.MILLI));
    List<Boolean> stored = new ArrayList<>();
    machines.addListener(
        new MemberListener() {
          @Override
          public void onReady(MemberProcess process) {
            stored.add(membersFile(process.member()).hasBeenReady());
          }
        });

    startAll();

    assertThat(stored).containsExactly(true, true, true);
  }

  /** The log begins with earlier member lists, which also contain this member. With one of them, it might not find its leader again. */
  @Test
  void refillNeverStoresAnEarlierMemberList() {
    members
        .subList(0, 2)
        .forEach(member -> member.start(List.of(SimMembers.initialCluster(members))));
    assertThat(world.await(first::isReady, MINUTE)).isTrue();
    for (int i = 0; i < 30; i++) {
      propose(
          KvCommand.newBuilder()
              .setPut(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("large"))
                      .setValue(ByteString.copyFrom(new byte[600_000]))));
    }
    members.get(2).start(List.of(SimMembers.initialCluster(members)));
    assertThat(world.await(members.get(2)::isReady, MINUTE)).isTrue();
    stopAndDamage();
    BooleanSupplier knowsAll =
        () -> membersFile(first).list().members().stream().allMatch(MemberList::isStarted);
    first.disk().slowDown(20 * World.MILLI, 20 * World.MILLI);

    first.restart();

    assertThat(world.await(() -> first.isReady() || !knowsAll.getAsBoolean(), MINUTE)).isTrue();
    assertThat(first.isReady()).isTrue();
  }

  @Test
  void memberWhoseFilesAreBackStartsAsItsErrorAdvises() throws IOException {
    first.start(List.of());
    assertThat(world.await(first::isReady, MINUTE)).isTrue();
    first.crash();
    new DirectoryRepair(first.disk().files(), SimMember.FILES_DIR)
        .recordDamage("the log was moved");
    String advice = world.join(first.restart().exited()).message();

    for (boolean repairs : List.of(false, true)) {
      first.start(List.of("--balsa-self-repair=" + repairs));
      assertThat(world.await(first::isReady, MINUTE)).isTrue();
      first.crash();
    }
    assertThat(advice).contains("--balsa-self-repair=false");
  }

  @Test
  void wipedMemberIsRefused() {
    startAll();
    first.wipe();
    assertThat(world.join(first.restart().exited()).message())
        .contains("has already been bootstrapped");
  }

  @Test
  void forcedMemberContinuesAlone() {
    startAll();
    put(0);
    members.forEach(SimMember::crash);
    first.start(List.of("--force-new-cluster"));
    assertThat(world.await(first::isReady, MINUTE)).isTrue();
    assertThat(revision(first)).isGreaterThan(1_000_000_000);
    assertThat(first.engine().orElseThrow().context().state().keyTotal(Runnable::run))
        .isCompletedWithValue(1L);
  }

  @Test
  void leaseExpiresAndHistoryIsRemovedOnEveryMember() {
    startAll();
    propose(
        KvCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(3)));
    put(7);
    world.sleep(2 * World.SECOND);
    assertThat(members).allMatch(member -> state(member).leases().count() == 1);
    world.sleep(2 * World.SECOND);
    assertThat(members).allMatch(member -> state(member).leases().count() == 0);
    assertThat(members).noneMatch(member -> state(member).compactionDone(3).isDone());
    world.sleep(20 * World.SECOND);
    assertThat(members).allMatch(member -> state(member).compactionDone(3).isDone());
  }

  @Test
  void stoppedMemberNoLongerWaitsForItsCluster() {
    first.start(List.of(SimMembers.initialCluster(members)));
    world.sleep(20 * World.SECOND);
    CompletableFuture<Void> ready = first.engine().orElseThrow().ready();
    assertThat(ready).isNotDone();
    assertThat(stop(first).reason()).isEqualTo(Exit.Reason.STOPPED);
    assertThat(ready).isCompletedExceptionally();
  }

  /** The process of an embedded member outlives it. A task that used the closed state would fail the world. */
  @Test
  void closedMemberLeavesNoTimers() {

    SimProcess application = world.newProcess(first.name());
    SimEnvironment environment = new SimEnvironment(first, application);
    Flags flags =
        Flags.parse(
            List.of("--data-dir=" + SimMember.DATA_DIR, "--auto-compaction-retention=10s"),
            new TreeMap<>());
    ServerConfig config = ServerConfig.of(flags, first.disk().files(), environment.tuning());
    Runnable embed =
        () -> {
          LocalMember member = LocalMember.open(config, environment, resources -> new NoFrontend());
          member.publish();
          application.join(member.engine().ready());
          member.close();
        };
    world.join(CompletableFuture.runAsync(embed, application::spawn));
    world.join(application.io().shutdown()); // The simulated network has timers of its own.
    world.sleep(60 * MINUTE);

    long before = world.events();
    world.sleep(60 * MINUTE);
    assertThat(world.events() - before)
        .as("events, including the end of the sleep")
        .isLessThanOrEqualTo(1);
  }

  private void startAll() {
    List<String> flags =
        List.of(SimMembers.initialCluster(members), "--auto-compaction-retention=10s");
    members.forEach(member -> member.start(flags));
    assertThat(world.await(() -> members.stream().allMatch(SimMember::isReady), MINUTE)).isTrue();
  }

  private void stopAndDamage() {
    put(0);
    assertThat(stop(first).reason()).isEqualTo(Exit.Reason.STOPPED);
    first.damageState();
  }

  private Exit stop(SimMember member) {
    MemberProcess process = member.process().orElseThrow();
    member.stop();
    return world.join(process.exited());
  }

  private void put(long lease) {
    propose(
        KvCommand.newBuilder()
            .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setLease(lease)));
  }

  private void propose(KvCommand.Builder command) {
    world.join(first.engine().orElseThrow().context().router().propose(command));
  }

  private static MembersFile membersFile(SimMember member) {
    return new MembersFile(
        member.disk().files(), SimMember.FILES_DIR, member.identity().orElseThrow());
  }

  private static KvStateMachine state(SimMember member) {
    return member.engine().orElseThrow().context().state();
  }

  private static long revision(SimMember member) {
    return state(member).events().currentRevision();
  }

  private static final class NoFrontend implements Frontend {
    @Override
    public List<Feature> features() {
      return List.of();
    }

    @Override
    public LongConsumer storeWrites() {
      return nanos -> {};
    }

    @Override
    public ApplyHooks.ApplyTimer applies() {
      return (commands, through, nanos) -> {};
    }

    @Override
    public BiConsumer<MemberId, Duration> measurePeers(MemberId self, Transport transport) {
      return (peer, roundTrip) -> {};
    }

    @Override
    public RaftMetrics measure(Engine engine) {
      return new RaftMetrics() {};
    }

    @Override
    public Runnable serve(Engine engine) {
      return () -> {};
    }
  }
}
