package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.server.config.ArchiveLocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that this build reads the data directories, snapshots and archives that each release of the store has written. */
@Timeout(120)
@ParameterizedClass(name = "{0}")
@MethodSource("releases")
@Tag("slow")
final class KeptStoreTest {
  /** The topics of {@link StoreContent} that a restored cluster doesn't inherit. */
  private static final String[] NOT_RESTORED = {
    "cluster", "member", "timeline", "alarm", "deadline"
  };

  private final Kept kept;
  @TempDir private Path dir;

  KeptStoreTest(Kept kept) {
    this.kept = kept;
  }

  @BeforeAll
  static void recordIfAsked(@TempDir Path scratch) throws Exception {
    Kept.recordIfAsked("store", scratch, StoreRecorder::record);
  }

  static List<Kept> releases() throws IOException {
    return Kept.ofAllReleases("store");
  }

  @ParameterizedTest
  @ValueSource(strings = {"member", "standby"})
  void killedMemberServesItsContentAndKeepsItsTableFormat(String name) throws Exception {
    Path dataDir = kept.unzip(name, dir);
    TableFiles tables = TableFiles.in(dataDir);
    try (StoreMember member = new StoreMember(dataDir)) {
      kept.assertObserved(name, StoreContent.of(member));
      member.server.node().takeSnapshot().join();
    }
    tables.assertNewOnesHaveTheSameFormat();
  }

  @ParameterizedTest
  @ValueSource(strings = {"member", "standby"})
  void logLeadsToTheRecordedStateHash(String name) throws IOException {
    kept.assertObserved(name + "-hash", LogTail.replay(kept.unzip(name, dir)).describe());
  }

  /** Doesn't compare the times and users of changes, for which etcd's snapshot format has no place. */
  @Test
  void snapshotIsRestored() throws Exception {
    String file = kept.unzip("snapshots", dir).resolve("etcd").toString();
    kept.assertObserved(
        "member", restore("snapshot", "restore", file), ObjectArrays.concat(NOT_RESTORED, "stamp"));
  }

  @Test
  void archiveWithoutAKeyIsRestored() throws Exception {
    String from = "--from=" + kept.unzip("plain-archive", dir).toUri();
    kept.assertObserved(
        "member", restore("backup", "restore", from), ObjectArrays.concat(NOT_RESTORED, "stamp"));
  }

  @Test
  void encryptedArchiveIsVerifiedAndRestored() throws Exception {
    String url = kept.unzip("archive", dir).toUri().toString();
    Path key = Files.writeString(dir.resolve("key"), StoreRecorder.ARCHIVE_KEY);
    // Pass --timeline, because without it the verification fails on an archive that wasn't updated
    // recently.
    String timeline = "--timeline=" + ArchiveLocation.open(url, Optional.of(key)).readLatest().id();
    String from = "--from=" + url;
    String keyFile = "--key-file=" + key;
    assertThat(Ctl.expectSuccess("backup", "verify", from, keyFile, timeline).out()).contains("ok");
    kept.assertObserved("member", restore("backup", "restore", from, keyFile), NOT_RESTORED);
  }

  /** Restores with the whole history, and returns the content. */
  private List<String> restore(String... command) throws InterruptedException {
    Path dataDir = dir.resolve("restored");
    String[] options = {"--data-dir=" + dataDir, "--bump-revision=0"};
    Ctl.expectSuccess(ObjectArrays.concat(command, options, String.class));
    try (StoreMember member = new StoreMember(dataDir)) {
      return StoreContent.of(member);
    }
  }
}
