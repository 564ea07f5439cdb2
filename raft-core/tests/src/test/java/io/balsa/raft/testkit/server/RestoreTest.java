package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.Restore;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.testkit.archive.MapStore;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A restore has all acknowledged commands or says so, and never costs the last good copy. */
@Tag("slow")
final class RestoreTest {
  private static final Duration RETENTION = Duration.ofSeconds(10);

  private final World world = new World(1);
  private final Servers servers = new Servers(world);
  private final Map<String, Archive> archives = new HashMap<>();
  private boolean putsFail;
  private boolean partsAreDamaged;
  private boolean disksAreNearlyFull;
  private long partNanos;
  private int partReads;

  private final class FaultyStore implements ObjectStore {
    private final MapStore store = new MapStore();

    @Override
    public void put(String name, Bytes content) throws IOException {
      if (putsFail) {
        throw new IOException("connection reset");
      }
      store.put(name, content);
    }

    @Override
    public Optional<Bytes> get(String name) throws IOException {
      if (!name.startsWith("parts/")) {
        return store.get(name);
      }
      partReads++;
      boolean isDamaged = partsAreDamaged;
      world.sleep(partNanos);
      return isDamaged ? Optional.of(Bytes.utf8("damaged")) : store.get(name);
    }

    @Override
    public Page list(String prefix, String after, String token) throws IOException {
      return store.list(prefix, after, token);
    }

    @Override
    public void delete(String name) throws IOException {
      store.delete(name);
    }
  }

  @BeforeEach
  void install() {
    servers.declaredGroups = List.of("a");
    servers.mounts = this::withFillLevel;
    servers.settings =
        (host, builder) ->
            builder
                .retention(RETENTION)
                .archive(
                    name ->
                        archives.computeIfAbsent(
                            name, any -> new Archive(new FaultyStore(), Optional.empty())),
                    ArchiverConfig.DEFAULT);
    FIRST.forEach(servers::start);
    servers.admin().bootstrap();
    servers.awaitReady();
    servers.add("a", 1000);
    world.sleep(3 * World.SECOND);
    partReads = 0;
  }

  private Disk withFillLevel(Disk disk) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (proxy, method, arguments) -> {
              try {
                return method.getName().equals("isNearlyFull")
                    ? disksAreNearlyFull
                    : method.invoke(disk, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  @AfterEach
  void closeWorld() {
    world.close();
  }

  private Instant now() {
    return Instant.ofEpochMilli(servers.client().runtime().currentTimeMillis());
  }

  private Restore.Result restore(Restore restore) {
    return servers.admin().restoreGroup("a", restore);
  }

  private Problem refusalOf(Restore restore) {
    return catchThrowableOfType(RefusedException.class, () -> restore(restore))
        .problems()
        .getFirst();
  }

  private List<Cause> causes() {
    return servers.admin().status().diagnosis().stream().map(Problem::cause).toList();
  }

  /** Begins a restore, and returns when a host reads the snapshot, which takes this long. */
  private CompletableFuture<Restore.Result> beginSlowly(Restore restore, int seconds) {
    partNanos = seconds * World.SECOND;
    var admin = servers.admin();
    var result =
        CompletableFuture.supplyAsync(
            () -> admin.restoreGroup("a", restore), world.newProcess("operator")::spawn);
    assertThat(world.await(() -> partReads > 0, 10 * World.SECOND)).isTrue();
    return result;
  }

  private Problem refusalOf(CompletableFuture<?> call) {
    Throwable failure = world.join(call.handle((result, thrown) -> thrown)).getCause();
    assertThat(failure).isInstanceOf(RefusedException.class);
    return ((RefusedException) failure).problems().getFirst();
  }

  private void outwaitRetention() {
    world.sleep(3 * RETENTION.toNanos());
  }

  @Test
  void groupServesUntilItsReplacementIsBuilt() {
    Instant moment = now();
    world.sleep(World.SECOND);
    servers.add("a", 7);
    assertThat(refusalOf(Restore.to(moment)).cause()).isEqualTo(Cause.GROUP_EXISTS);

    var result = beginSlowly(Restore.to(moment).replacing(), 50);
    assertThat(servers.add("a", 1)).isEqualTo(1008);
    assertThat(causes()).containsExactly(Cause.RESTORE_BUILDING);
    partNanos = 0;

    assertThat(world.join(result).isComplete()).isTrue();
    assertThat(servers.status("a").leader()).isPresent();
    assertThat(servers.add("a", 0)).isEqualTo(1000);
    servers.awaitReady();
    outwaitRetention();
    assertThat(servers.admin().status().groups()).noneMatch(group -> group.isDeleted());
  }

  @Test
  void restoreOfAllCommandsHasThoseThatArriveWhileItIsBuilt() {
    var result = beginSlowly(Restore.to(Instant.MAX).replacing(), 2);
    long acknowledged = 0;
    while (!result.isDone()) {
      acknowledged = servers.add("a", 1);
      world.sleep(100 * World.MILLI);
    }

    assertThat(result.join().isComplete()).isTrue();
    assertThat(servers.add("a", 0)).isEqualTo(acknowledged);
  }

  @Test
  void damagedArchiveLeavesTheGroupAlone() {
    partsAreDamaged = true;

    assertThat(refusalOf(Restore.to(Instant.MAX).replacing()).cause())
        .isEqualTo(Cause.RESTORE_ABANDONED);

    assertThat(causes()).isEmpty();
    assertThat(servers.add("a", 0)).isEqualTo(1000);
  }

  @Test
  void formerGroupReturnsIfTheArchiveFailsBeforeTheSwitch() {
    var result = beginSlowly(Restore.to(Instant.MAX).replacing(), 2);
    putsFail = true;
    servers.add("a", 7);

    assertThat(refusalOf(result).cause()).isEqualTo(Cause.ARCHIVE_INCOMPLETE);
    assertThat(servers.add("a", 0)).isEqualTo(1007);
  }

  @Test
  void hostThatStopsDuringTheBuildCausesNoOutage() {
    var result = beginSlowly(Restore.to(Instant.MAX).replacing(), 5);
    String builder = servers.admin().status().obstacles().getFirst().host().orElseThrow();
    servers.crash(FIRST.stream().filter(host -> !host.equals(builder)).findAny().orElseThrow());

    assertThat(refusalOf(result).cause()).isEqualTo(Cause.RESTORE_ABANDONED);
    assertThat(servers.add("a", 0)).isEqualTo(1000);
  }

  @Test
  void deletionCancelsTheRestore() {
    var result = beginSlowly(Restore.to(Instant.MAX).replacing(), 5);
    servers.admin().deleteGroup("a");

    assertThat(refusalOf(result).cause()).isEqualTo(Cause.RESTORE_ABANDONED);
    servers.awaitReady();
    assertThat(servers.admin().status().group("a")).isEmpty();
  }

  @Test
  void deletedGroupOutlivesTheRetentionAfterAFailedRestore() {
    servers.admin().deleteGroup("a");
    partsAreDamaged = true;
    assertThat(refusalOf(Restore.to(Instant.MAX)).cause()).isEqualTo(Cause.RESTORE_ABANDONED);

    outwaitRetention();
    assertThat(causes()).contains(Cause.KEPT_FOR_REPLACEMENT);
    servers.admin().undeleteGroup("a");
    assertThat(servers.add("a", 0)).isEqualTo(1000);
  }

  @Test
  void deletionUploadsTheLastCommands() {
    servers.add("a", 1);
    servers.add("a", 6);
    servers.admin().deleteGroup("a");

    assertThat(restore(Restore.to(now())).isComplete()).isTrue();
    assertThat(servers.add("a", 0)).isEqualTo(1007);
  }

  @Test
  void lossOfUnarchivedCommandsNeedsConsent() {
    putsFail = true;
    servers.add("a", 7);
    assertThat(refusalOf(Restore.to(Instant.MAX).replacing()).cause())
        .isEqualTo(Cause.ARCHIVE_BEHIND);
    assertThat(causes()).containsOnly(Cause.ARCHIVE_FAILING);
    servers.admin().deleteGroup("a");
    outwaitRetention();
    putsFail = false;

    assertThat(causes()).contains(Cause.KEPT_UNARCHIVED);
    assertThat(refusalOf(Restore.to(Instant.MAX)).cause()).isEqualTo(Cause.ARCHIVE_INCOMPLETE);
    assertThat(restore(Restore.to(Instant.MAX).acceptingLoss()).isComplete()).isFalse();
    assertThat(servers.add("a", 0)).isEqualTo(1000);
  }

  @Test
  void unarchivedCommandsOutliveTheRetentionWhileAHostIsDown() {
    putsFail = true;
    servers.add("a", 7);
    String leader = servers.admin().status().group("a").orElseThrow().leader().orElseThrow();
    String down = FIRST.stream().filter(host -> !host.equals(leader)).findAny().orElseThrow();
    servers.crash(down);
    servers.admin().deleteGroup("a");
    outwaitRetention();

    servers.start(down);
    putsFail = false;
    world.sleep(5 * World.SECOND);
    servers.admin().undeleteGroup("a");
    assertThat(servers.add("a", 0)).isEqualTo(1007);
  }

  /** Adds 100 in single commands while the archive fails, and lets another leader resume. Returns a moment in between. */
  private Instant writeDuringAnOutage() {
    putsFail = true;
    Instant middle = Instant.MIN;
    for (int i = 0; i < 100; i++) {
      middle = i == 50 ? now() : middle;
      world.sleep(50 * World.MILLI);
      servers.add("a", 1);
      world.sleep(10 * World.MILLI);
    }
    String leader = servers.status("a").leader().orElseThrow();
    servers.crash(leader);
    world.sleep(5 * World.SECOND);
    putsFail = false;
    world.sleep(5 * World.SECOND);
    servers.start(leader);
    servers.awaitReady();
    return middle;
  }

  @Test
  void followersKeepTheEntriesThatTheArchiveLacks() {
    Instant middle = writeDuringAnOutage();

    assertThat(causes()).isEmpty();
    assertThat(restore(Restore.to(middle).replacing()).isComplete()).isTrue();
    assertThat(servers.add("a", 0)).isEqualTo(1050);
  }

  @Test
  void moveWaitsForTheArchive() {
    putsFail = true;
    servers.add("a", 7);
    world.sleep(3 * World.SECOND);
    servers.start("n4");
    servers.admin().addHost("n4", "n4");
    servers.admin().setReplicas("a", 4);
    world.sleep(20 * World.SECOND);
    assertThat(servers.status("a").ready()).doesNotContain("n4");

    putsFail = false;
    servers.awaitReady();
  }

  @Test
  void nearlyFullDisksLeaveAGapThatStatusAndRestoreReport() {
    disksAreNearlyFull = true;
    Instant middle = writeDuringAnOutage();

    assertThat(causes()).containsExactly(Cause.ARCHIVE_GAP);
    assertThat(refusalOf(Restore.to(middle).replacing()).detail()).contains("is missing");
    assertThat(restore(Restore.to(Instant.MAX).replacing()).isComplete()).isTrue();
    assertThat(servers.add("a", 0)).isEqualTo(1100);
  }
}
