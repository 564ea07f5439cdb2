package io.balsa.kv.simulator.operator;

import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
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
import io.balsa.kv.state.history.HashKv;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Empties or damages a minority of the disks, or rolls any of them back to images of different ages (decision 85). After each
 * mistake, all linearizable answers must come from one history, and all members must serve again. This has its own cluster, because a
 * rollback can lose acknowledged writes.
 */
public final class CarelessOperator implements Workload, MemberListener {
  private static final String PROPERTY = "OneHistory";

  /** A member refuses a third repair within ten minutes. */
  private static final int MISTAKES = 2;

  private final StoreRun run;
  private final SplittableRandom random;
  private final SimMembers site;
  private final List<SimMember> members;
  private final List<Map<SimMember, MemoryDisk>> images = new ArrayList<>();
  private final Set<SimMember> stopped = new HashSet<>();
  private final Set<SimMember> serving = new HashSet<>();

  /** The checksum of all keys in the latest answer since the latest rollback. It is independent of the hashes that members compare. */
  private Optional<HashKv> answer = Optional.empty();

  private int rollbacks;
  private boolean isOver;

  public CarelessOperator(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.site = new SimMembers(run.world());
    this.members =
        IntStream.rangeClosed(1, random.nextInt(4) == 0 ? 5 : 3)
            .mapToObj(n -> site.create("careless" + n))
            .toList();
    site.addListener(this);
  }

  @Override
  public void start() {
    run.script("careless", this::makeMistakes);
  }

  private void makeMistakes() {
    members.forEach(
        member ->
            member.start(
                List.of(SimMembers.initialCluster(members), "--balsa-refill-empty-directory")));
    run.every(electionNanos() / 4, this::call);
    awaitService();
    for (int mistake = 0; mistake < MISTAKES; mistake++) {
      takeImages();
      takeImages();
      if (random.nextInt(3) == 0) {
        destroyMinority();
      } else {
        rollBack();
      }
      awaitService();
    }
    isOver = true;
    stop(members);
  }

  /** If the cluster is stopped for its images, a rollback makes it use the next term a second time. */
  private void takeImages() {
    if (random.nextBoolean()) {
      stop(members);
    }
    images.add(
        members.stream()
            .collect(Collectors.toMap(member -> member, member -> member.disk().copy())));
    start(members);
    awaitService();
    pause();
  }

  private void destroyMinority() {
    List<SimMember> victims = some(members.size() / 2);
    victims.forEach(SimMember::stop); // This flushes the states.
    run.awaitNone(
        () -> victims.stream().filter(SimMember::isUp).map(up -> up + " doesn't stop").findFirst());
    for (SimMember victim : victims) {
      if (random.nextBoolean()) {
        victim.wipe();
      } else {
        victim.damageState();
      }
    }
    start(victims);
  }

  /** The other members may be down meanwhile, so that the victims can commit another history. */
  private void rollBack() {
    List<SimMember> victims = some(members.size());
    stop(random.nextInt(3) == 0 ? victims : members);
    run.sleep(2 * electionNanos());
    for (SimMember victim : victims) {
      victim
          .disk()
          .restore(Objects.requireNonNull(images.get(random.nextInt(images.size())).get(victim)));
    }
    run.world().trace().note("careless", "has rolled back " + victims);
    rollbacks++;
    answer = Optional.empty();
    start(victims);
    pause();
    pause();
    start(members);
  }

  private List<SimMember> some(int countMax) {
    return random
        .ints(0, members.size())
        .distinct()
        .limit(1 + random.nextInt(countMax))
        .mapToObj(members::get)
        .toList();
  }

  private void stop(List<SimMember> machines) {
    stopped.addAll(machines);
    machines.forEach(SimMember::crash);
  }

  private void start(List<SimMember> machines) {
    machines.forEach(stopped::remove);
    machines.stream().filter(machine -> !machine.isUp()).forEach(SimMember::restart);
  }

  private void pause() {
    run.sleep(random.nextLong(3 * electionNanos()));
  }

  private long electionNanos() {
    return site.electionTimeout().toNanos();
  }

  private void call() {
    List<SimMember> ready = members.stream().filter(SimMember::isReady).toList();
    if (!ready.isEmpty()) {
      PutRequest.Builder put =
          PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + run.now()));
      var unused =
          context(ready.get(random.nextInt(ready.size())))
              .router()
              .propose(KvCommand.newBuilder().setPut(put));
    }
    ready.forEach(this::read);
  }

  /** A linearizable read must contain each earlier answer. */
  private void read(SimMember member) {
    MemberContext context = context(member);
    Optional<HashKv> earlier = answer;
    int rollbacksBefore = rollbacks;
    var unused =
        context
            .router()
            .readBarrier()
            .thenRun(
                () -> {
                  if (rollbacks == rollbacksBefore) {
                    HashKv now = context.state().hashKv(0);
                    HashKv before = earlier.orElse(now);
                    boolean follows =
                        before.hashRevision() <= now.hashRevision()
                            && before.equals(context.state().hashKv(before.hashRevision()));
                    run.check(
                        follows,
                        PROPERTY,
                        "%s answers %s, which doesn't follow %s",
                        member,
                        now,
                        before);
                    answer = Optional.of(now);
                    serving.add(member);
                  }
                });
  }

  private void awaitService() {
    serving.clear();
    run.awaitNone(
        () ->
            members.stream()
                .filter(member -> !serving.contains(member) || !member.isReady())
                .map(member -> member + " doesn't serve")
                .findFirst());
  }

  @Override
  public void onExited(MemberProcess process, Exit exit) {
    if (exit.cause() == null) {
      return;
    }
    run.check(
        DataCorruptionException.findIn(exit.cause()).isPresent(),
        PROPERTY,
        "%s exits: %s",
        process,
        exit);
    run.reach("other history repaired");
    run.after(
        100 * MILLI,
        () -> {
          if (!stopped.contains(process.member())) {
            start(List.of(process.member()));
          }
        });
  }

  @Override
  public Optional<String> unsettled() {
    return isOver ? Optional.empty() : Optional.of("the careless operator hasn't finished");
  }

  @Override
  public void check() {
    new Relocations(run).run();
  }

  private static MemberContext context(SimMember member) {
    return member.engine().orElseThrow().context();
  }
}
