package io.balsa.kv.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.etcd.wal.EtcdWal;
import io.balsa.kv.etcd.wal.StoppedMember;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberListResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.LogStore;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts members on the data directories that {@code etcd-directories/record.sh} has recorded and describes. */
@Tag("slow")
final class EtcdConversionTest {
  private static final String MARKER =
      "ffffffffffffffff-0000000000000000.wal.outdated-because-Balsa-holds-the-data.wal";

  @TempDir private Path dir;
  private Cluster cluster;

  @BeforeEach
  void createCluster() {
    cluster = TestClusters.stopped(dir.resolve("cluster"), 3);
  }

  @AfterEach
  void stopCluster() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.4", "3.7"})
  void majorityContinuesTheClusterWithWritesThatAreOnlyInTheLog(String version) throws IOException {
    unpack(version);
    launch(1, "m1");
    launch(2, "m2").awaitReady();
    launch(0, "m0");
    cluster.awaitReady(cluster.members());
    assertThat(List.of("m0", "m1", "m2")).allMatch(name -> isMarked(name + "/member/wal"));
    for (int member = 0; member < 3; member++) {
      try (MemberClient client = new MemberClient(cluster, member)) {
        assertHasAllData(client);
        MemberListResponse list = client.memberList(true);
        assertThat(list.getHeader().getClusterId()).isEqualTo(recordedId("cluster_id"));
        assertThat(list.getMembersList())
            .extracting(Member::getID)
            .contains(recordedId("member_id"));
        assertThat(list.getMembersList())
            .extracting(listed -> listed.getIsLearner() ? "learner" : listed.getName())
            .containsExactlyInAnyOrder("m0", "m1", "m2", "learner");
        assertThatThrownBy(() -> client.put("key", "value")).hasMessageContaining("space exceeded");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.4", "3.5", "3.6", "3.7"})
  void memberListIsTheSameFromEverySource(String version) throws IOException {
    unpack(version);
    assertThat(members("m0")).hasSize(4).isEqualTo(members("m1")).containsAll(members("m2"));
    assertThat(members("m2")).hasSize(3);
    assertThat(members("restored")).hasSize(1);
    assertThatThrownBy(() -> convert("removed", Disk.ofSystem()))
        .isInstanceOf(RemovedException.class);
  }

  @Test
  void receivedDatabaseReplacesAnOlderOne() throws IOException {
    unpack("3.7");
    List<Member> expected = members("m0");
    Path database = dir.resolve("m0/member/snap/db");
    Files.move(database, dir.resolve("newer"));
    Files.copy(dir.resolve("m2/member/snap/db"), database);
    assertRefused("m0", "older than the snapshot in its log");
    long index = EtcdWal.open(dir.resolve("m0/member/wal"), 0).snapshotIndex();
    Files.move(dir.resolve("newer"), database.resolveSibling("%016x.snap.db".formatted(index)));
    assertThat(members("m0")).isEqualTo(expected);
  }

  @Test
  void newClusterCanBeForcedWithSeparateLog() throws IOException {
    unpack("3.5");
    Path wal = Files.move(dir.resolve("m1/member/wal"), dir.resolve("wal"));
    assertRefused("m1", "Correct --wal-dir");
    launch(0, "m1", "--force-new-cluster", "--wal-dir=" + wal).awaitReady();
    assertThat(isMarked("wal")).isTrue();
    try (MemberClient client = new MemberClient(cluster, 0)) {
      assertHasAllData(client);
    }
  }

  @Test
  void restoreReplacesTheDataOnlyIfItReplacesTheWholeMember() throws IOException {
    unpack("3.4");
    launch(0, "unused").awaitReady();
    cluster.stopAll();
    Trees.delete(dir.resolve("unused/member/snap"));
    Trees.copy(dir.resolve("restored/member/snap"), dir.resolve("unused/member/snap"));
    assertRefused("unused", "data of Balsa and other data of etcd");

    Trees.delete(dir.resolve("unused/member"));
    Files.move(dir.resolve("restored/member"), dir.resolve("unused/member"));
    launch(0, "unused").awaitReady();
    try (MemberClient client = new MemberClient(cluster, 0)) {
      assertHasAllData(client);
    }
  }

  @Test
  void eachRestoreByEtcdutlGetsItsOwnClusterIdAndRevisions() throws IOException {
    unpack("3.7");
    Trees.copy(dir.resolve("restored"), dir.resolve("again"));
    ResponseHeader first = headerOf("restored");
    ResponseHeader second = headerOf("again");
    assertThat(second.getClusterId()).isNotEqualTo(first.getClusterId());
    assertThat(second.getRevision()).isGreaterThan(first.getRevision());
  }

  private ResponseHeader headerOf(String directory) throws IOException {
    launch(0, directory).awaitReady();
    try (MemberClient client = new MemberClient(cluster, 0)) {
      return client.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHeader();
    } finally {
      cluster.stopAll();
    }
  }

  /** A second etcd restore is hard to detect, because all restores with the same flags write the same log and consistent index. */
  @Test
  void secondRestoreIsNotIgnored() throws IOException {
    unpack("3.7");
    Path member = dir.resolve("restored/member");
    Trees.copy(member, dir.resolve("second"));
    launch(0, "restored").awaitReady();
    cluster.stopAll();

    Path database = member.resolve("snap/db");
    String bytes = Files.readString(member.resolve("snap/db.outdated"), ISO_8859_1);
    String lastRevision = "\0".repeat(7) + "\6_";
    assertThat(bytes.contains(lastRevision)).isTrue();
    Files.writeString(database, bytes.replace(lastRevision, "\0".repeat(7) + "\7_"), ISO_8859_1);
    assertRefused("restored", "a restore has added files");

    for (String name : List.of("snap", "wal")) {
      Trees.delete(member.resolve(name));
      Files.move(dir.resolve("second").resolve(name), member.resolve(name));
    }
    assertRefused("restored", "a restore has added files");
  }

  @Test
  void joinKeepsAMemberWithDataOfEtcd() throws IOException {
    unpack("3.7");
    Ctl.expectSuccess(
        "member",
        "join",
        "--name=m0",
        "--initial-advertise-peer-urls=http://localhost:2",
        "--endpoints=127.0.0.1:1",
        "--data-dir=" + dir.resolve("m0"));
  }

  @Test
  void outdatedFilesAreNeverUsedAgain() throws IOException {
    unpack("3.7");
    launch(0, "restored").awaitReady();
    cluster.stopAll();
    Files.write(
        dir.resolve("restored/member/wal/0000000000000000-0000000000000000.wal"),
        new byte[8],
        StandardOpenOption.APPEND);
    assertRefused("restored", "etcd has run on it since");
    Trees.delete(DataDirectory.filesIn(dir.resolve("restored")));
    assertRefused("restored", "are outdated");
  }

  @Test
  void outdatedDatabaseLosesItsNameAndCanGetItBack() throws Exception {
    unpack("3.7");
    Path database = dir.resolve("restored/member/snap/db");
    Path outdated = database.resolveSibling("db.outdated");
    byte[] original = Files.readAllBytes(database);
    List<Callable<Path>> beforeStart =
        List.of(
            () -> database,
            () -> Files.move(outdated, database), // As after a crash before the rename.
            () -> Files.createFile(database)); // As after a refused start of etcd.
    for (Callable<Path> step : beforeStart) {
      assertThat(step.call()).exists();
      launch(0, "restored").awaitReady();
      cluster.stopAll();
      assertThat(database).doesNotExist();
      assertThat(outdated).hasBinaryContent(original);
    }

    Trees.delete(DataDirectory.filesIn(dir.resolve("restored")));
    Files.delete(dir.resolve("restored/member/wal").resolve(MARKER));
    assertRefused("restored", "db.outdated to db");
    Files.move(outdated, database);
    launch(0, "restored").awaitReady();
    try (MemberClient client = new MemberClient(cluster, 0)) {
      assertHasAllData(client);
    }
  }

  /** The newer files of m0 stand for those that etcd writes after the rollback. */
  @Test
  void stalledSwapLeavesEtcdUsableAndIsConvertedAgain() throws IOException {
    unpack("3.7");
    String wal = "--wal-dir=" + Files.move(dir.resolve("m2/member/wal"), dir.resolve("wal"));
    for (int start = 0; start < 2; start++) {
      ClusterMember alone = launch(0, "m2", wal);
      cluster.await(() -> !alone.server().node().status().missingVoters().isEmpty());
      alone.stop();
      assertThat(isMarked("wal")).isFalse();
      assertThat(dir.resolve("m2/member/snap/db")).exists();
    }

    replaceEtcdFiles("m2", "m0");
    Ctl.expectFailure(
        "etcd has run on",
        "snapshot",
        "export",
        "--data-dir=" + dir.resolve("m2"),
        dir.resolve("export.db").toString());

    launch(0, "m2", wal);
    launch(1, "m1").awaitReady();
    cluster.member(0).awaitReady();
    assertThat(isMarked("wal")).isTrue();
    try (MemberClient client = new MemberClient(cluster, 0)) {
      assertHasAllData(client);
      assertThat(client.memberList(false).getHeader().getMemberId())
          .isEqualTo(recordedId("member_id"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void interruptedSecondConversionIsRepeated(int renames) throws IOException {
    unpack("3.7");
    String wal = "--wal-dir=" + Files.move(dir.resolve("m2/member/wal"), dir.resolve("wal"));
    convert("m2", Disk.ofSystem(), wal);
    replaceEtcdFiles("m2", "restored");
    Disk disk = failingAfter(renames);
    assertThatThrownBy(() -> convert("m2", disk, wal)).hasMessageContaining("No space left");

    launch(0, "m2", wal).awaitReady();
    try (MemberClient client = new MemberClient(cluster, 0)) {
      assertHasAllData(client);
    }
  }

  /** Replaces a member's etcd files by those of {@code source}. The member's log must be in the directory {@code wal}. */
  private void replaceEtcdFiles(String name, String source) throws IOException {
    Trees.delete(dir.resolve(name + "/member/snap"));
    Files.move(dir.resolve(source + "/member/snap"), dir.resolve(name + "/member/snap"));
    for (String file : Disk.ofSystem().list(dir.resolve("wal"))) {
      if (file.endsWith(".wal")) {
        Files.delete(dir.resolve("wal/" + file));
      }
    }
    Path segments = dir.resolve(source + "/member/wal");
    for (String file : Disk.ofSystem().list(segments)) {
      if (file.endsWith(".wal")) {
        Files.move(segments.resolve(file), dir.resolve("wal/" + file));
      }
    }
  }

  private boolean isMarked(String wal) {
    return Files.exists(dir.resolve(wal).resolve(MARKER));
  }

  @Test
  void keysOfVersion2AreRefused() throws IOException {
    unpack("3.4");
    assertRefused("v2", "contains keys of API version 2");
    for (String name : Disk.ofSystem().list(dir.resolve("v2/member/snap"))) {
      if (name.endsWith(".snap")) {
        Files.delete(dir.resolve("v2/member/snap/" + name));
      }
    }
    assertRefused("v2", "is a write of API version 2");
    assertThat(Disk.ofSystem().list(dir.resolve("v2/member"))).containsExactly("snap", "wal");
  }

  /** The fault disables the disk, so that the conversion can't clean up, as after a crash. */
  @Test
  void interruptedConversionIsRepeated() throws IOException {
    unpack("3.7");
    String wal = "--wal-dir=" + Files.move(dir.resolve("restored/member/wal"), dir.resolve("wal"));
    int renames = 0;
    while (!DataDirectory.hasIdentity(dir.resolve("restored"))) {
      Disk disk = failingAfter(++renames);
      assertThatThrownBy(() -> convert("restored", disk, wal))
          .hasMessageContainingAll("No space left", "free space, and start again");
    }
    assertThat(renames).isGreaterThan(3);
    launch(0, "restored", wal).awaitReady();
    try (MemberClient client = new MemberClient(cluster, 0)) {
      assertHasAllData(client);
    }
  }

  private static Disk failingAfter(int renames) {
    AtomicInteger left = new AtomicInteger(renames);
    return Reflection.newProxy(
        Disk.class,
        (proxy, method, arguments) -> {
          if (left.getAndAdd(method.getName().equals("rename") ? -1 : 0) <= 0) {
            throw new IOException("No space left");
          }
          try {
            return method.isDefault()
                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                : method.invoke(Disk.ofSystem(), arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        });
  }

  private void convert(String name, Disk disk, String... flags) {
    ServerConfig config = cluster.member(0).config(flags(0, name, flags));
    MemberEnvironment environment =
        new MemberEnvironment() {
          @Override
          public Disk disk() {
            return disk;
          }

          @Override
          public LogStore log(Path path) {
            return FileLogStore.at(path, 1 << 20);
          }
        };
    EtcdFiles etcd = new EtcdFiles(disk, config.dataDir(), config.storage().walDir());
    assertThat(new EtcdConversion(config, environment, etcd).run()).isPresent();
  }

  @CanIgnoreReturnValue
  private ClusterMember launch(int member, String name, String... flags) {
    cluster.member(member).launch(flags(member, name, flags));
    return cluster.member(member);
  }

  private String[] flags(int member, String name, String... more) {
    return Stream.concat(
            Stream.of(
                "--data-dir=" + dir.resolve(name),
                "--listen-peer-urls=unix://localhost:2380" + member),
            Stream.of(more))
        .toArray(String[]::new);
  }

  private void assertRefused(String name, String message) {
    assertThatThrownBy(() -> launch(0, name))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(message);
  }

  private void assertHasAllData(MemberClient client) throws IOException {
    assertThat(client.get("late")).isEqualTo("yes");
    assertThat(client.leases()).hasSize(1);
    assertThat(
            AuthGrpc.newBlockingStub(client.channel())
                .userList(AuthUserListRequest.getDefaultInstance())
                .getUsersList())
        .containsExactly("alice");
    assertThat(client.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHash())
        .isEqualTo((int) recorded().get("hash").getAsLong());
  }

  private List<Member> members(String name) throws IOException {
    Path member = dir.resolve(name).resolve("member");
    try (StoppedMember stopped =
        StoppedMember.open(member.resolve("snap"), member.resolve("wal"), 1)) {
      return stopped.members().members();
    }
  }

  private long recordedId(String name) throws IOException {
    return recorded().getAsJsonObject("header").get(name).getAsBigInteger().longValue();
  }

  private JsonObject recorded() throws IOException {
    return JsonParser.parseString(Files.readString(dir.resolve("hashkv.json")))
        .getAsJsonArray()
        .get(0)
        .getAsJsonObject()
        .getAsJsonObject("HashKV");
  }

  private void unpack(String version) throws IOException {
    try (ZipInputStream zip =
        new ZipInputStream(
            getClass().getResourceAsStream("/etcd-directories/" + version + ".zip"))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.isDirectory()) {
          Files.createDirectories(dir.resolve(entry.getName()));
        } else {
          Files.copy(zip, dir.resolve(entry.getName()));
        }
      }
    }
  }
}
