package io.balsa.kv.simulator.careless;

import com.google.protobuf.ByteString;
import io.balsa.kv.backup.ArchivedState;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.members.JoinToken;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.server.MemberRestorer;
import io.balsa.kv.server.StoppedMemberState;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.kv.simulator.client.Clients;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.fleet.MemoryObjects;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/**
 * Replaces a cluster again and again, in each way of docs/store/restore.md, while a client writes. Power fails during the commands, and
 * the operator then repeats them. {@link RevisionOracle} and {@link LastCopyOracle} judge.
 */
final class Restores {
  private static final String URL = "file:///archive";
  private static final List<String> FORCE =
      List.of("--force-new-cluster", "--balsa-backup-url=off");
  private static final int ROUNDS = 4;
  private static final int CHANGES_MAX = 120;

  private enum Way {
    SNAPSHOT,
    SNAPSHOT_AS_IN_ETCD,
    ARCHIVE,
    SURVIVOR,
    FORCED
  }

  private final StoreRun run;
  private final SplittableRandom random;
  private final List<SimMember> members = new ArrayList<>();
  private final Supervisor supervisor;
  private final SimClient operator;
  private final RevisionOracle revisions;
  private final LastCopyOracle copies;
  private final Archive archive;
  private final List<String> flags;
  private final List<ByteString> snapshots = new ArrayList<>();

  /** The values that the latest survivor has served before it went down. */
  private Set<String> survived = Set.of();

  Restores(StoreRun run) {
    this.run = run;
    this.random = run.random();
    SimMembers site = run.machines().newSite();
    MemoryObjects bucket = new MemoryObjects();
    site.addBucket(URL, bucket);
    this.archive = new Archive(bucket, Optional.empty());
    this.flags = random.nextBoolean() ? List.of("--balsa-backup-url=" + URL) : List.of();
    for (int size = random.nextInt(4) == 0 ? 1 : 3; members.size() < size; ) {
      members.add(site.create("c" + (members.size() + 1)));
    }
    this.supervisor = new Supervisor(run, site, members);
    Clients clients = new Clients(run.world(), site::all);
    site.addListener(clients);
    clients.heal();
    this.operator = clients.create("operator");
    this.revisions = new RevisionOracle(run, clients.create("writer"));
    this.copies = new LastCopyOracle(run, members);
  }

  /** Blocks until the last cluster has served. */
  void run() {
    run.every(
        run.electionNanos() / 4,
        () -> members.stream().filter(SimMember::isReady).forEach(revisions::write));
    supervisor.setFlags(flags);
    supervisor.start(members);
    awaitService(1);
    supervisor.declareExisting();
    for (int round = 1; round <= ROUNDS; round++) {
      if (snapshots.isEmpty() || random.nextInt(3) == 0) {
        save();
      }
      run.sleep(random.nextLong(3 * run.electionNanos()));
      int histories = revisions.histories();
      recover(Way.values()[random.nextInt(Way.values().length)], any());
      awaitService(histories + 1);
      copies.check("the new cluster's start");
      revisions.resumeWatches(any());
    }
    supervisor.kill(members);
  }

  private void recover(Way way, SimMember first) {
    run.world().trace().note("careless", way + " on " + first);
    run.reach("restore: " + way);
    copies.guard(revisions.acknowledged());
    ByteString snapshot = snapshots.get(random.nextInt(snapshots.size()));
    switch (way) {
      case SNAPSHOT -> replace(first, (restorer, _) -> replace(restorer, first, snapshot));
      case SNAPSHOT_AS_IN_ETCD -> restoreEach(snapshot);
      case ARCHIVE -> {
        Optional<ArchivedState> state = anyMoment();
        if (state.isEmpty()) {
          recover(Way.SNAPSHOT, first);
        } else {
          replace(
              first, (restorer, _) -> restorer.replace(state.get(), first.options(members), false));
        }
      }
      case SURVIVOR -> {
        loseAllBut(first);
        replace(first, (restorer, disk) -> restoreOwn(restorer, disk, first));
        awaitService(revisions.histories());
        checkSurvived(first);
      }
      case FORCED -> {
        loseAllBut(first);
        force(first);
        checkSurvived(first);
      }
    }
  }

  /** Runs {@code balsactl restore} on one machine. The old cluster keeps running until its members join, one after the other. */
  private void replace(SimMember first, SimMember.Tool<MemberRestorer.Result> restore) {
    supervisor.stop(List.of(first));
    Optional<JoinToken> outdated =
        random.nextInt(4) == 0 ? untilDone(first, restore).token() : Optional.empty();
    Optional<JoinToken> token = untilDone(first, restore).token();
    if (random.nextBoolean() || outdated.isPresent()) {
      startRestored(first);
    }
    outdated.ifPresent(wrong -> joinInVain(others(first).getFirst(), wrong));
    for (SimMember other : others(first)) {
      run.sleep(random.nextLong(4 * run.electionNanos()));
      // An empty machine needs no token if it names the others, but then waits for a leader.
      if (other.identity().isPresent() || !first.isUp() || random.nextBoolean()) {
        join(other, token.orElseThrow());
        startRestored(other);
      }
      supervisor.start(List.of(other));
    }
    supervisor.start(members);
  }

  private void join(SimMember member, JoinToken token) {
    supervisor.stop(List.of(member));
    var _ =
        untilDone(
            member,
            (restorer, _) ->
                restorer.join(token, member.name(), SimMember.DATA_DIR, member.walDir()));
  }

  private void joinInVain(SimMember member, JoinToken outdated) {
    run.reach("restore: an outdated token");
    join(member, outdated);
    supervisor.start(List.of(member));
    run.awaitNone(() ->
        Optional.of(member + " doesn't say that its token is outdated")
            .filter(_ -> !supervisor.complaint(member).contains("--join' is outdated")));
  }

  /** The unit file may still have the flag of an earlier recovery. */
  private void startRestored(SimMember member) {
    if (random.nextInt(4) == 0) {
      run.reach("restore: a forgotten --force-new-cluster");
      long restored = member.identity().orElseThrow().clusterId();
      supervisor.setFlags(FORCE);
      supervisor.start(List.of(member));
      run.awaitNone(() ->
          Optional.of(member + " doesn't start: " + supervisor.complaint(member))
              .filter(_ -> member.engine().isEmpty()));
      run.check(
          OneHistory.context(member).clusterId() == restored,
          "ForcedOnce",
          "%s has left the restored cluster",
          member);
      supervisor.stop(List.of(member));
      supervisor.setFlags(flags);
    }
    supervisor.start(List.of(member));
  }

  private MemberRestorer.Result replace(
      MemberRestorer restorer, SimMember first, ByteString snapshot) throws IOException {
    Path file = Files.createTempFile("balsa-simulator", ".db");
    try (EtcdSnapshot saved = EtcdSnapshot.open(Files.write(file, snapshot.toByteArray()))) {
      return restorer.replace(saved, first.options(members), false);
    } finally {
      Files.delete(file);
    }
  }

  private MemberRestorer.Result restoreOwn(MemberRestorer restorer, Disk disk, SimMember survivor)
      throws IOException {
    StoppedMemberState own = new StoppedMemberState(disk, SimMember.DATA_DIR, Optional.empty());
    return restorer.replace(own, survivor.options(members), true);
  }

  /** Stops all members, moves their data aside, and runs {@code snapshot restore} on each machine, at different times. */
  private void restoreEach(ByteString snapshot) {
    supervisor.stop(members);
    for (SimMember member : members) {
      moveAside(member);
      run.sleep(random.nextLong(run.electionNanos()));
      var _ =
          run.await(
              member.run((restorer, _) -> {
                Path file = Files.createTempFile("balsa-simulator", ".db");
                try {
                  return restorer.run(
                      Files.write(file, snapshot.toByteArray()), member.options(members));
                } finally {
                  Files.delete(file);
                }
              }));
      copies.check("the restore of " + member);
    }
    supervisor.start(members);
  }

  private void moveAside(SimMember member) {
    Disk disk = member.disk().files();
    try {
      for (String name : List.of("/data", "/wal")) {
        if (disk.exists(Path.of(name))) {
          disk.rename(Path.of(name), Path.of(name + "-old-" + run.now()));
        }
      }
      disk.force(Path.of("/"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Optional<ArchivedState> anyMoment() {
    try {
      List<String> ids = List.copyOf(archive.timelineIds());
      if (ids.isEmpty()) {
        return Optional.empty();
      }
      TimelineReader timeline = archive.read(ids.get(random.nextInt(ids.size())));
      return timeline.intervals().stream()
          .findFirst()
          .map(part -> random.nextLong(part.first().index(), part.last().index() + 1))
          .map(index -> new ArchivedState(archive, timeline, Moment.index(index), _ -> {}));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The survivor may have been down while the others acknowledged writes. */
  private void loseAllBut(SimMember survivor) {
    survived = valuesAt(survivor);
    supervisor.stop(List.of(survivor));
    run.sleep(random.nextLong(4 * run.electionNanos()));
    supervisor.kill(members);
    others(survivor).forEach(SimMember::wipe);
    copies.guard(revisions.acknowledged());
  }

  /** Starts with the flag, and without the comparison with the archive, which would refuse a survivor that is behind. */
  private void force(SimMember survivor) {
    supervisor.setFlags(FORCE);
    failPowerSoon(survivor);
    for (int start = 1; !survivor.isReady(); start++) {
      run.check(
          start <= 2, "Liveness", "%s isn't forced: %s", survivor, supervisor.complaint(survivor));
      supervisor.start(List.of(survivor));
      var _ =
          run.world().await(() -> survivor.isReady() || !survivor.isUp(), 20 * run.electionNanos());
      copies.check("a forced start");
    }
    survivor.disk().heal();
    long cluster = OneHistory.context(survivor).clusterId();
    supervisor.setFlags(flags);
    for (SimMember other : others(survivor)) {
      supervisor.add(other, survivor);
      supervisor.allowRefill(other);
      supervisor.start(List.of(other));
      awaitReady(List.of(other));
    }
    restart(survivor, FORCE); // As with a forgotten unit file.
    run.check(
        OneHistory.context(survivor).clusterId() == cluster,
        "ForcedOnce",
        "%s has left the added members",
        survivor);
    restart(survivor, flags);
  }

  private void restart(SimMember member, List<String> withFlags) {
    supervisor.stop(List.of(member));
    supervisor.setFlags(withFlags);
    supervisor.start(List.of(member));
    awaitReady(List.of(member));
  }

  private void checkSurvived(SimMember survivor) {
    run.check(
        valuesAt(survivor).containsAll(survived),
        "DeleteLast",
        "%s has lost some of %s",
        survivor,
        survived);
  }

  private Set<String> valuesAt(SimMember member) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    RangeRequest range =
        RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setSerializable(true).build();
    Reply<RangeResponse> reply = run.served(operator.pin(member), Rpc.RANGE, range);
    return reply.response().getKvsList().stream()
        .map(KeyValue::getValue)
        .map(ByteString::toStringUtf8)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Repeats a command until no power failure interrupts it. */
  private <T> T untilDone(SimMember machine, SimMember.Tool<T> command) {
    while (true) {
      failPowerSoon(machine);
      try {
        return run.await(machine.run(command));
      } catch (CancellationException | CompletionException e) {
        boolean isKilled =
            e instanceof CancellationException || e.getCause() instanceof CancellationException;
        run.check(isKilled, "Liveness", "the restore fails on %s: %s", machine, e);
        if (Replacement.isPending(machine.disk().files(), SimMember.DATA_DIR)) {
          run.reach("restore: interrupted among the renames");
        }
      } finally {
        machine.disk().heal();
        copies.check("a command on " + machine);
      }
    }
  }

  private void failPowerSoon(SimMember machine) {
    if (random.nextBoolean()) {
      machine.disk().beforeChange(random.nextInt(1, CHANGES_MAX), machine::losePower);
    }
  }

  private void save() {
    CompletableFuture<CallStatus> end = new CompletableFuture<>();
    List<ByteString> chunks = new ArrayList<>();
    SimCall call =
        operator
            .pin(any())
            .open(
                Rpc.SNAPSHOT,
                Receiver.<SnapshotResponse>of(
                    response -> chunks.add(response.getBlob()), end::complete));
    call.send(SnapshotRequest.getDefaultInstance());
    call.halfClose();
    run.check(run.await(end).isOk(), "Liveness", "no snapshot can be saved: %s", end.join());
    snapshots.add(ByteString.copyFrom(chunks));
  }

  /** Blocks until all members are ready, and the client has seen this many histories and some more writes. */
  private void awaitService(int histories) {
    awaitReady(members);
    int writes = revisions.acknowledgedCount() + 2 * members.size();
    run.awaitNone(() ->
        Optional.of("no new cluster accepts writes")
            .filter(
                _ -> revisions.histories() < histories || revisions.acknowledgedCount() < writes));
  }

  private void awaitReady(List<SimMember> machines) {
    run.awaitNone(() ->
        machines.stream()
            .filter(member -> !member.isReady())
            .map(member -> member + " isn't ready: " + supervisor.complaint(member))
            .findFirst());
  }

  private SimMember any() {
    return members.get(random.nextInt(members.size()));
  }

  private List<SimMember> others(SimMember member) {
    return members.stream().filter(other -> !other.equals(member)).toList();
  }
}
