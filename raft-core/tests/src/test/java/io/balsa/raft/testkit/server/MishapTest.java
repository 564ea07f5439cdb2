package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.archive.MapStore;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Archives that hang, and hosts that are lost or stopped at a bad moment. */
@Tag("slow")
final class MishapTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);
  private final Map<String, Archive> archives = new HashMap<>();
  private final List<String> lostFolders = new ArrayList<>();
  private boolean listsHang;
  private boolean getsHang;
  private int hangingGets;
  private boolean getsFail;

  @AfterEach
  void closeWorld() {
    world.close();
  }

  private final class HangingStore implements ObjectStore {
    private final MapStore store = new MapStore();

    @Override
    public void put(String name, Bytes content) throws IOException {
      store.put(name, content);
    }

    @Override
    public Optional<Bytes> get(String name) throws IOException {
      if (getsFail && name.startsWith("snapshots/")) {
        throw new IOException("connection reset");
      } else if (getsHang && name.startsWith("snapshots/")) {
        hangingGets++;
        world.join(new CompletableFuture<Void>());
      }
      return store.get(name);
    }

    @Override
    public Page list(String prefix, String after, String token) throws IOException {
      if (listsHang) {
        world.join(new CompletableFuture<Void>());
      }
      boolean isLost = lostFolders.stream().anyMatch(prefix::startsWith);
      return (isLost ? new MapStore() : store).list(prefix, after, token);
    }

    @Override
    public void delete(String name) throws IOException {
      store.delete(name);
    }
  }

  private void useArchives() {
    servers.settings =
        (host, builder) ->
            builder.archive(
                name ->
                    archives.computeIfAbsent(
                        name, any -> new Archive(new HangingStore(), Optional.empty())),
                ArchiverConfig.DEFAULT);
  }

  private void beginRestore() {
    var admin = servers.admin();
    var _ =
        CompletableFuture.runAsync(
            () -> admin.restoreGroup("a", Instant.MAX), world.newProcess("operator")::spawn);
  }

  private void assertCloses(String host) {
    var closed =
        CompletableFuture.runAsync(
            servers.server(host)::close, world.newProcess("operator")::spawn);
    assertThat(world.await(closed, 15 * World.SECOND)).isTrue();
    assertThat(closed).isCompleted();
  }

  @Test
  void hangingArchiveStopsOnlyTheCreationOfGroups() {
    useArchives();
    servers.install();
    listsHang = true;
    assertThatThrownBy(() -> servers.admin().createGroup("new"))
        .hasMessageContaining("the archive of new");
    servers.wipe("n3");
    servers.admin().deleteGroup("a");
    servers.awaitReady();
    assertCloses("n1");
  }

  @Test
  void hostsThatRestartWithoutTheirArchiveDoNotBeginAnother() throws IOException {
    useArchives();
    servers.install();
    world.sleep(5 * World.SECOND);
    servers.crash("n1", "n2", "n3");
    archives.clear();

    FIRST.forEach(servers::start);
    world.sleep(30 * World.SECOND);

    assertThat(archives.get("a").timelineIds()).isEmpty();
    for (String host : FIRST) {
      assertThat(servers.server(host).archivers().get("a").status().error().orElse(""))
          .contains("lacks timeline");
    }
  }

  @Test
  void serverClosesWhileItsRestoreHangs() {
    useArchives();
    servers.seeds = "n1=n1";
    servers.start("n1");
    servers.admin().bootstrap();
    servers.add("a", 7);
    world.sleep(5 * World.SECOND);
    servers.admin().deleteGroup("a");
    world.sleep(World.SECOND);
    getsHang = true;
    beginRestore();
    assertThat(world.await(() -> hangingGets > 0, 10 * World.SECOND)).isTrue();
    assertCloses("n1");

    getsHang = false;
    servers.crash("n1");
    servers.start("n1");
    assertThat(servers.add("a", 0)).isEqualTo(7);
  }

  @Test
  void hostOpensOtherGroupsDuringALongRestore() {
    archiveAndDelete();
    getsHang = true;
    beginRestore();
    assertThat(world.await(() -> hangingGets > 0, 10 * World.SECOND)).isTrue();

    servers.admin().createGroup("new");
    world.sleep(5 * World.SECOND);
    assertThat(servers.status("new").ready()).hasSameElementsAs(FIRST);
  }

  @Test
  void restoreOutlastsAFailureOfTheObjectStore() {
    archiveAndDelete();
    getsFail = true;
    beginRestore();
    world.sleep(5 * World.SECOND);
    getsFail = false;
    servers.awaitReady();
    assertThat(servers.add("a", 0)).isEqualTo(1007);
  }

  @Test
  void groupIsRestoredAgainAfterARestoreToAnEarlierMoment() {
    Instant before = archiveAndDelete();
    FIRST.forEach(host -> servers.disk(host).setFlushNanos(50 * World.MILLI));
    servers.admin().restoreGroup("a", before);
    assertThat(servers.add("a", 1)).isEqualTo(1001);
    deleteOnceArchived();

    servers.admin().restoreGroup("a", Instant.MAX);
    assertThat(servers.add("a", 0)).isEqualTo(1001);
  }

  @Test
  void restoreToAMomentBeforeTheArchiveIsRefused() {
    archiveAndDelete();
    assertThatThrownBy(() -> servers.admin().restoreGroup("a", Instant.EPOCH))
        .hasMessageContaining("doesn't reach back");
    servers.awaitReady();
  }

  @Test
  void deletionIsAdvisedOnlyIfTheRestoreCanFollow() {
    useArchives();
    servers.install();
    world.sleep(5 * World.SECOND);
    Instant before = Instant.ofEpochMilli(servers.client().runtime().currentTimeMillis());
    world.sleep(World.SECOND);
    servers.add("a", 7);
    world.sleep(5 * World.SECOND);

    assertThat(refusalOfRestore(Instant.EPOCH)).contains("doesn't reach back");
    for (Instant moment : List.of(before, Instant.MAX)) {
      assertThat(refusalOfRestore(moment)).contains("Delete it");
      lostFolders.add("snapshots/");
      assertThat(refusalOfRestore(moment)).contains("the archive of a").doesNotContain("Delete it");
      lostFolders.clear();
    }
    lostFolders.add("log/");
    assertThat(refusalOfRestore(Instant.MAX)).contains("is incomplete");
    lostFolders.clear();
    servers.crash("n3");
    assertThat(refusalOfRestore(before)).contains("[n3]").doesNotContain("Delete it");
    assertThat(servers.add("a", 0)).isEqualTo(1007);
  }

  private String refusalOfRestore(Instant moment) {
    return catchThrowable(() -> servers.admin().restoreGroup("a", moment)).getMessage();
  }

  @Test
  void formerGroupReturnsAfterAFailedRestore() {
    Instant before = archiveAndDelete();
    getsFail = true;
    beginRestore();
    world.sleep(5 * World.SECOND);

    servers.admin().deleteGroup("a");
    servers.admin().undeleteGroup("a", before);
    assertThat(servers.add("a", 0)).isEqualTo(1007);
  }

  @Test
  void operatorChoosesAmongTimelinesThatWereWrittenAtTheSameTime() {
    Instant before = archiveAndDelete();
    servers.admin().restoreGroup("a", before);
    deleteOnceArchived();
    servers.admin().undeleteGroup("a", before);
    assertThat(servers.add("a", 1)).isEqualTo(1008);
    deleteOnceArchived();

    Throwable refusal = catchThrowable(() -> servers.admin().restoreGroup("a", Instant.MAX));
    assertThat(refusal).hasMessageContaining("specify one");
    String first = refusal.getMessage().replaceFirst(".*timeline (\\w+) has continued.*", "$1");
    assertThatThrownBy(() -> servers.admin().restoreGroup("a", Instant.MAX, "unknown"))
        .hasMessageContaining("timelines/unknown");
    servers.admin().restoreGroup("a", Instant.MAX, first);
    assertThat(servers.add("a", 0)).isEqualTo(1008);
  }

  /** Adds 7 to group a, and deletes the group once that is archived. Returns a moment before the addition. */
  private Instant archiveAndDelete() {
    useArchives();
    servers.install();
    world.sleep(5 * World.SECOND);
    Instant before = Instant.ofEpochMilli(servers.client().runtime().currentTimeMillis());
    world.sleep(5 * World.SECOND);
    servers.add("a", 7);
    deleteOnceArchived();
    return before;
  }

  private void deleteOnceArchived() {
    world.sleep(5 * World.SECOND);
    servers.admin().deleteGroup("a");
  }

  @Test
  void blockedStateMachineStopsNoAdministration() {
    servers.blockedByNegatives.addAll(FIRST);
    servers.install();
    var _ = servers.client().group("a").propose(Bytes.ofLong(-1));
    world.sleep(5 * World.SECOND);
    servers.admin().deleteGroup("a");

    servers.admin().createGroup("new");
    assertThat(servers.add("new", 1)).isEqualTo(1);
    assertThat(servers.admin().status().pending())
        .contains("[n1, n2, n3] haven't stopped the deleted group a");

    servers.crash("n1", "n2", "n3"); // The start must not repeat the command.
    FIRST.forEach(servers::start);
    servers.awaitReady();
  }

  @Test
  void hostIsNotReadyBeforeItsReplicasHaveCaughtUp() {
    servers.blockedByNegatives.add("n3");
    servers.install();
    servers.crash("n3");
    servers.add("a", -1);
    RaftServer returned = servers.start("n3");

    assertThat(world.await(() -> returned.whyNotReady().isEmpty(), 20 * World.SECOND)).isFalse();
  }

  @Test
  void changeOfManyGroupsFitsIntoSmallCommands() {
    servers.settings =
        (host, builder) -> builder.config(RaftConfig.builder().commandBytesMax(1024).build());
    servers.install();
    IntStream.range(0, 10).forEach(number -> servers.admin().createGroup("g" + number));

    servers.admin().setReplicas(2);

    servers.awaitReady();
  }

  @Test
  void replacedReplicaIsKeptWhileItMayBeTheLastCopy() throws IOException {
    servers.settings = (host, builder) -> builder.retention(Duration.ofSeconds(20));
    servers.install();
    servers.crash("n2", "n3");
    servers.admin().recover(List.of("n2", "n3"));
    servers.start("n2");
    servers.admin().recover(List.of("n3"));
    assertThat(world.await(() -> !superseded("n2").isEmpty(), 30 * World.SECOND)).isTrue();
    servers.crash("n1");

    world.sleep(45 * World.SECOND);
    assertThat(superseded("n2")).isNotEmpty();
  }

  private List<String> superseded(String host) {
    try {
      return List.copyOf(servers.disk(host).files().list(Servers.DATA.resolve("superseded")));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void hostOutsideItsOwnListIsNotReadyUntilItsVotersAre() {
    servers.settings = (host, builder) -> builder.hosts(servers.seeds);
    servers.install();
    servers.crash("n3");
    servers.network.cut(LinkSets.between(List.of("n3"), List.of("n1", "n2")), 600 * World.SECOND);
    servers.settings = (host, builder) -> builder.hosts("n1=n1,n2=n2");
    RaftServer leaving = servers.start("n3");
    world.sleep(5 * World.SECOND);
    assertThat(leaving.whyNotReady()).isPresent();

    servers.network.healAll();
    assertThat(world.await(() -> leaving.whyNotReady().isEmpty(), 30 * World.SECOND)).isTrue();
    servers.admin().setReplicas(2);
    for (String host : FIRST.subList(0, 2)) {
      servers.crash(host);
      servers.start(host);
    }
    servers.awaitReady();
    world.sleep(10 * World.SECOND);
    assertThat(leaving.whyNotReady()).isEmpty();
  }
}
