package io.balsa.kv.simulator.maintenance;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreFactory;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Changes a row of one member without breaking a checksum, as a faulty memory chip does. The members must find out, and
 * never replace a healthy one. This has its own cluster, because no other promise holds until they have found out.
 */
public final class CorruptionWorkload implements Workload, MemberListener {
  private static final String PROPERTY = "CorruptionDetected";
  private static final ByteString KEY = ByteString.copyFromUtf8("counter");

  private final StoreRun run;
  private final SplittableRandom random;
  private final SimMembers site;
  private final List<SimMember> members;
  private final SimMember victim;
  private final boolean checksAtStart;

  /** The id of the directory that was changed. */
  private long corrupted;

  /** Whether the victim must apply a put to the changed row before it is ready, so that its state hash differs by then. */
  private boolean hasMissedWrite;

  private boolean isRefused;
  private boolean isOver;

  public CorruptionWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.site = new SimMembers(run.world());
    this.members =
        IntStream.rangeClosed(1, random.nextInt(2, 5)).mapToObj(n -> site.create("c" + n)).toList();
    this.victim = members.get(0);
    this.checksAtStart = random.nextInt(3) == 0;
    site.addListener(this);
  }

  @Override
  public void start() {
    run.script("corruption", this::corruptAndAwaitDetection);
  }

  private void corruptAndAwaitDetection() {
    // Keep the whole log, so that no member receives the victim's corrupted state as a snapshot.
    List<String> flags =
        List.of(
            SimMembers.initialCluster(members),
            "--feature-gates=InitialCorruptCheck=" + checksAtStart,
            "--compact-hash-check-time=500ms",
            "--snapshot-catchup-entries=100000");
    members.forEach(member -> member.start(flags));
    run.every(50 * MILLI, this::write);
    await("a write", () -> members.stream().allMatch(member -> hasReached(member, 2)));
    MemberProcess process = victim.process().orElseThrow();
    corrupted = victim.directory();
    victim.stop();
    run.await(process.exited());
    long revision = corrupt();
    // The initial corruption check needs a peer that has the revision. In a cluster of two, the
    // peer can't catch up alone, so give up if it lacks the revision.
    if (!checksAtStart || awaitRevision(revision)) {
      hasMissedWrite = members.size() > 2 && random.nextBoolean() && awaitRevision(revision + 1);
      victim.restart();
      await("the detection", this::isDetected);
      run.reach("corruption detected");
    }
    isOver = true;
    members.forEach(SimMember::crash);
  }

  private boolean awaitRevision(long revision) {
    return run.world()
        .await(() -> members.stream().anyMatch(member -> hasReached(member, revision)), 5 * SECOND);
  }

  private static boolean hasReached(SimMember member, long revision) {
    return member.isReady() && context(member).state().events().currentRevision() >= revision;
  }

  private void write() {
    SimMember member = members.get(random.nextInt(members.size()));
    if (member.isReady()) {
      var _ =
          context(member)
              .router()
              .propose(KvCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(KEY)));
    }
  }

  /**
   * Changes the key's newest event, which the check at the start reads, and its version, which the next put reads.
   * Returns the event's revision.
   */
  private long corrupt() {

    StoreFactory stores = new HeapStore.Factory(victim.disk().files(), HeapStore.Faults.NONE);
    try (OrderedStore store =
            stores.open(SimMember.STATE_DIR, KvStateConfig.DEFAULT.storeSettings());
        StoreSnapshot rows = store.snapshot()) {
      VersionRow old = VersionRow.decode(Objects.requireNonNull(rows.get(Tables.latest(KEY))));
      byte[] eventKey = Tables.log(old.position().revision(), old.position().sub());
      byte[] event = Objects.requireNonNull(rows.get(eventKey)).clone();
      event[event.length - 1] ^= 1;
      StoreWrites writes = new StoreWrites();
      writes.put(eventKey, event);
      writes.put(
          Tables.latest(KEY),
          new VersionRow(old.position(), old.create(), old.version() + 1, 0, old.knownValue())
              .encode());
      store.write(writes);
      return old.position().revision();
    }
  }

  /**
   * Returns whether the corruption was detected. With three or more members, the victim's data is replaced. Two members can't
   * tell which is right, so they stop writing.
   */
  private boolean isDetected() {
    if (members.size() > 2) {
      return victim.isReady() && victim.directory() != corrupted;
    }
    return isRefused
        || context(members.get(1)).state().alarms().active().stream()
            .anyMatch(alarm -> alarm.type() == AlarmType.CORRUPT);
  }

  @Override
  public void onReady(MemberProcess process) {
    run.check(
        !(checksAtStart || hasMissedWrite) || process.member().directory() != corrupted,
        PROPERTY,
        "%s has passed the checks at its start",
        process);
  }

  @Override
  public void onExited(MemberProcess process, Exit exit) {
    if (exit.cause() == null) {
      return;
    }
    run.check(
        process.member().equals(victim) && corrupted != 0,
        PROPERTY,
        "the healthy %s exits: %s",
        process,
        exit);
    if (members.size() > 2) {
      run.after(100 * MILLI, victim::restart);
    } else {
      isRefused = exit.message().contains("no majority agrees");
    }
  }

  @Override
  public Optional<String> unsettled() {
    return isOver
        ? Optional.empty()
        : Optional.of("the corruption of " + victim + " isn't detected yet");
  }

  private void await(String what, BooleanSupplier condition) {
    run.check(
        run.world().await(condition, 30 * SECOND), PROPERTY, "%s still wait for %s", members, what);
  }

  private static MemberContext context(SimMember member) {
    return member.engine().orElseThrow().context();
  }
}
