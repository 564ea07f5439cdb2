package io.balsa.kv.ctl;

import static io.balsa.kv.server.directory.DataDirectory.filesIn;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.StateFiles;
import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code balsactl log}, and the restore of a directory, on undamaged and damaged logs. */
@Tag("slow")
final class LogCommandTest {
  private static final int ENTRIES = 40;
  private static final Membership MEMBERS =
      Membership.ofVoters(List.of(NodeId.of("a"), NodeId.of("b"), NodeId.of("c")));

  @TempDir private Path dir;

  @Test
  void undamagedLogIsVerifiedAndDumped() throws IOException {
    Path member = member(0);
    List<byte[]> before = contents(filesIn(member).resolve("log"));

    JsonObject verified =
        Ctl.expectSuccess("log", "verify", member.toString(), "-w", "json").json();
    assertThat(verified.get("ok").getAsBoolean()).isTrue();
    JsonObject group = verified.get("groups").getAsJsonArray().get(0).getAsJsonObject();
    assertThat(group.get("term").getAsLong()).isEqualTo(3);
    assertThat(group.get("votedFor").getAsString()).isEqualTo("b");
    assertThat(group.get("lastIndex").getAsLong()).isEqualTo(ENTRIES);
    assertThat(group.get("entries").getAsLong()).isEqualTo(ENTRIES);
    assertThat(Ctl.expectSuccess("log", "verify", filesIn(member).resolve("log").toString()).out())
        .contains("STARTS AFTER", " b ", "is undamaged");

    String dump = Ctl.expectSuccess("log", "dump", member.toString()).out();
    assertThat(dump).hasLineCount(1 + ENTRIES);
    assertThat(dump)
        .contains("noop", "membership", "voters=[a, b, c]")
        .contains("/registry/\\x00pod4 = 100 B, lease 4d2")
        .doesNotContain("secret");
    List<String> some =
        Ctl.expectSuccess(
                "log", "dump", member.toString(), "--from=5", "--to=30", "--limit=3", "-w=json")
            .out()
            .lines()
            .toList();
    assertThat(some).hasSize(3);
    JsonObject first = JsonParser.parseString(some.get(0)).getAsJsonObject();
    assertThat(first.get("index").getAsLong()).isEqualTo(5);
    assertThat(first.get("type").getAsString()).isEqualTo("put");

    assertThat(contents(filesIn(member).resolve("log"))).containsExactlyElementsOf(before);
    try (LogStore store = store(filesIn(member).resolve("log"))) {
      RestoredState again = store.open(GroupId.DEFAULT);
      assertThat(again.incarnation())
          .as("inspecting the log doesn't change its incarnation")
          .isEqualTo(2);
      assertThat(again.lastIndex()).isEqualTo(ENTRIES);
    }
  }

  @Test
  void commandsRejectRunningMember() throws IOException {
    Path member = member(0);
    try (FileChannel lock =
            FileChannel.open(
                filesIn(member).resolve("lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        FileLock held = lock.lock()) {
      assertThat(held.isValid()).isTrue();
      for (String command : List.of("verify", "dump")) {
        Ctl.expectFailure("is running: stop it first", "log", command, member.toString());
        Ctl.expectFailure("is running", "log", command, filesIn(member).resolve("log").toString());
      }
    }
    try (LogStore running = FileLogStore.at(dir.resolve("running"))) {
      running.open(GroupId.DEFAULT);
      Ctl.expectFailure("is in use", "log", "verify", dir.resolve("running").toString());
    }
    Ctl.expectFailure("doesn't exist", "log", "verify", dir.resolve("none").toString());
    Ctl.expectFailure(
        "is neither the data directory of a member nor a log", "log", "verify", dir.toString());
  }

  @Test
  void verifyDetectsRandomlyFlippedBitsOfFileLog() throws IOException {
    Path log = filesIn(member(0)).resolve("log");
    Path segment = log.resolve("0000000000000001.wal");
    byte[] whole = Files.readAllBytes(segment);
    int end = end(whole);
    Random random = new Random(5);
    for (int i = 0; i < 60; i++) {
      byte[] damaged = whole.clone();
      int at = random.nextInt(end);
      damaged[at] ^= (byte) (1 << random.nextInt(8));
      Files.write(segment, damaged);
      Ctl verify = Ctl.run("log", "verify", log.toString());
      assertThat(verify.exitCode()).as("flipped bit in byte %d: %s", at, verify).isEqualTo(1);
      assertThat(verify.out()).contains("DAMAGED: " + segment);
      assertThat(Files.readAllBytes(segment)).isEqualTo(damaged);
    }
    whole[end / 2] ^= 1;
    Files.write(segment, whole);
    JsonObject verified = Ctl.run("log", "verify", log.toString(), "-w", "json").json();
    JsonObject finding = verified.get("findings").getAsJsonArray().get(0).getAsJsonObject();
    assertThat(finding.get("damage").getAsBoolean()).isTrue();
    assertThat(finding.get("what").getAsString()).contains(segment.toString());
    Ctl dump = Ctl.run("log", "dump", log.toString());
    assertThat(dump.exitCode()).isEqualTo(1);
    assertThat(dump.out().lines().count()).isBetween(2L, (long) ENTRIES);
    assertThat(dump.out()).contains("noop");
    assertThat(dump.err()).contains("is damaged at offset ");
  }

  @Test
  void incompleteLastWriteIsNotDamage() throws IOException {
    Path log = filesIn(member(0)).resolve("log");
    Path segment = log.resolve("0000000000000001.wal");
    byte[] torn = Files.readAllBytes(segment);
    int end = end(torn);
    torn[end + 8 - end % 8] = 77;
    Files.write(segment, torn);
    Ctl verify = Ctl.expectSuccess("log", "verify", log.toString());
    assertThat(verify.out())
        .contains("note: " + segment, "torn write, which was never acknowledged");
    assertThat(Files.readAllBytes(segment)).isEqualTo(torn);
  }

  @Test
  void restoreAppliesADamagedLogUpToTheDamage() throws IOException {
    Path member = member(10);
    Path log = filesIn(member).resolve("log");
    damageEntry(log, 25);
    List<byte[]> before = contents(log);
    assertThat(Ctl.run("log", "verify", member.toString()).out())
        .contains("The log of g0 is unreadable after entry 24", "balsactl restore");
    Ctl.expectFailure(
        "balsactl restore " + member, "snapshot", "export", "--data-dir=" + member, dir + "/file");

    assertThat(restoreThrough(24, member))
        .contains("warning: " + log, "may have acknowledged later ones");
    assertThat(contents(log)).containsExactlyElementsOf(before);
  }

  @Test
  void restoreKeepsAStateThatIsAheadOfItsLog() throws IOException {
    Path member = member(30);
    damageEntry(filesIn(member).resolve("log"), 17);

    assertThat(restoreThrough(30, member)).contains("the log wasn't used");
  }

  @Test
  void restoreIgnoresALogThatContradictsTheState() throws IOException {
    Path member = member(10);
    try (KvStateMachine state =
        KvStateMachine.open(filesIn(member).resolve("state"), KvStateConfig.DEFAULT)) {
      state.apply(new EntryId(4, 11), entries().get(10).payload());
    }

    assertThat(restoreThrough(11, member)).contains("the log wasn't used");
  }

  @Test
  void restoreNeedsOnlyTheState() throws IOException {
    Path member = member(10);
    Files.delete(filesIn(member).resolve("identity"));
    Files.move(filesIn(member).resolve("log"), dir.resolve("log"));

    assertThat(restoreThrough(10, member)).contains("--source-wal-dir");
    assertThat(restoreThrough(ENTRIES, member, "--source-wal-dir=" + dir))
        .doesNotContain("warning");
  }

  @Test
  void restoreNeverCreatesAnEmptyCluster() throws IOException {
    Path member = member(0);
    Files.delete(filesIn(member).resolve("log/store"));

    Ctl.expectFailure(
        "has no readable state",
        "snapshot",
        "restore",
        member.toString(),
        "--data-dir=" + dir.resolve("new"));
    assertThat(dir.toFile().list()).containsExactly("data");
  }

  @Test
  void damagedIdentityIsReportedAndLosesNoEntry() throws IOException {
    Path member = member(0);
    Files.writeString(filesIn(member).resolve("log/identity"), "garbage");

    assertThat(restoreThrough(ENTRIES, member)).contains("identity is damaged");
  }

  /** Restores the directory, expects the keys of all entries through the index, and returns the report. */
  private String restoreThrough(int index, Path member, String... options) {
    Path restored = dir.resolve("restored-" + index);
    List<String> command =
        new ArrayList<>(
            List.of("snapshot", "restore", member.toString(), "--data-dir=" + restored));
    command.addAll(List.of(options));
    String report = Ctl.expectSuccess(command.toArray(String[]::new)).err();
    int keys = index - 3; // Two entries aren't puts, and one names an unknown lease.
    assertThat(StateFiles.summary(filesIn(restored).resolve("state"), KvStateConfig.DEFAULT).keys())
        .isEqualTo(keys);
    assertThat(report).contains("Lost: any writes after revision " + (keys + 1));
    return report;
  }

  /** Creates the data directory of a stopped member. */
  private Path member(int applied) throws IOException {
    Path member = dir.resolve("data");
    Files.createDirectories(filesIn(member));
    Files.writeString(filesIn(member).resolve("identity"), "of a member\n");
    List<Entry> entries = entries();
    try (LogStore store = store(filesIn(member).resolve("log"))) {
      store.writeIdentity(Bytes.utf8("of a directory"));
      store.open(GroupId.DEFAULT);
      HardState hardState = new HardState(3, Optional.of(NodeId.of("b")));
      persist(store, Optional.of(hardState), Optional.of(SnapshotMeta.initial(MEMBERS)), List.of());
      for (Entry entry : entries) {
        persist(store, Optional.empty(), Optional.empty(), List.of(entry));
      }
    }
    String id = FileLogAudit.findId(Disk.ofSystem(), filesIn(member).resolve("log")).orElseThrow();
    Files.writeString(filesIn(member).resolve("log.location"), "id=" + id + "\npath=log\n");
    if (applied > 0) {
      try (KvStateMachine state =
          KvStateMachine.open(filesIn(member).resolve("state"), KvStateConfig.DEFAULT)) {
        for (Entry entry : entries.subList(2, applied)) {
          state.apply(entry.id(), entry.payload());
        }
        state.flush();
      }
    }
    return member;
  }

  private static void persist(
      LogStore store,
      Optional<HardState> hardState,
      Optional<SnapshotMeta> reset,
      List<Entry> entries) {
    store.persist(List.of(new PersistBatch(GroupId.DEFAULT, 1, hardState, reset, entries)));
  }

  private static LogStore store(Path log) {
    return FileLogStore.at(log, 1 << 20);
  }

  private static List<Entry> entries() {
    List<Entry> entries = new ArrayList<>();
    entries.add(Entry.noop(new EntryId(2, 1)));
    entries.add(Entry.membership(new EntryId(2, 2), MEMBERS));
    for (int i = 3; i <= ENTRIES; i++) {
      KvCommand.Builder put = KvCommand.newBuilder();
      put.getPutBuilder()
          .setKey(ByteString.copyFromUtf8("/registry/\0pod" + i))
          .setValue(ByteString.copyFromUtf8("secret".repeat(20).substring(0, 100)))
          .setLease(i == 4 ? 1234 : 0);
      Bytes command = CommandCodec.encode(put);
      entries.add(Entry.command(new EntryId(i < 20 ? 2 : 3, i), command));
    }
    return entries;
  }

  /** Returns the end of the written data, which is followed by zeros. */
  private static int end(byte[] segment) {
    int end = segment.length;
    while (segment[end - 1] == 0) {
      end--;
    }
    return end;
  }

  private static void damageEntry(Path log, int index) throws IOException {
    Path segment = log.resolve("0000000000000001.wal");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf("pod" + index)] ^= 1;
    Files.write(segment, bytes);
  }

  private static List<byte[]> contents(Path log) throws IOException {
    List<byte[]> contents = new ArrayList<>();
    try (Stream<Path> files = Files.list(log)) {
      for (Path file : files.sorted().toList()) {
        contents.add(Files.readAllBytes(file));
      }
    }
    return contents;
  }
}
