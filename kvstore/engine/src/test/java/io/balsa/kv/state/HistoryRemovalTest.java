package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The removal of compacted history from RocksDB, in several steps. */
@Timeout(60)
@Tag("slow")
final class HistoryRemovalTest {
  private static final KvStateConfig CONFIG =
      StateConfigs.of(new CompactionConfig(700, Duration.ZERO), 64 << 20, 8 << 20);
  private static final int KEYS = 10;
  private static final int WRITES = 4_000;

  @TempDir Path dir;

  /** Puts and deletes some keys, and compacts all history. */
  private static void writeAndCompact(KvStateMachine machine) {
    List<Entry> log = new ArrayList<>();
    for (int i = 0; i < WRITES; i++) {
      String key = "k" + i % KEYS;
      KvCommand.Builder command = KvCommand.newBuilder();
      if (i > KEYS && i % 37 == 0) {
        command.getDeleteRangeBuilder().setKey(KvFixture.bytes(key));
      } else {
        command.setPut(KvFixture.putRequest(key, "v" + i));
      }
      log.add(Entry.command(new EntryId(1, i + 1), CommandCodec.encode(command)));
    }
    KvCommand.Builder compaction = KvCommand.newBuilder();
    compaction.getCompactionBuilder().setRevision(WRITES + 1);
    EntryId last = new EntryId(1, WRITES + 1);
    log.add(Entry.command(last, CommandCodec.encode(compaction)));
    assertThat(machine.applyAll(log, last)).allMatch(KvResult.Ok.class::isInstance);
  }

  /** Removes the remaining history, and returns a checksum of all rows. */
  private static int finish(KvStateMachine machine) {
    while (machine.compactStep()) {
      assertThat(machine.compactionDone(WRITES + 1)).isNotDone();
    }
    machine.space().reclaimAll(); // Publishes a new snapshot.
    return machine.hashOfRows();
  }

  private static int expectedRows() {
    try (KvStateMachine machine = KvStateMachine.on(new HeapStore(), CONFIG)) {
      writeAndCompact(machine);
      return finish(machine);
    }
  }

  /** The copy of an open database is what a crash would leave, because the memtables are missing. */
  @Test
  void removalContinuesAfterCrashAtAnyStep() throws IOException {
    int expected = expectedRows();
    int crashes = 0;
    try (KvStateMachine machine = KvStateMachine.open(dir.resolve("live"), CONFIG)) {
      writeAndCompact(machine);
      for (boolean hasMore = true; hasMore; ) {
        var _ = machine.flush();
        hasMore = machine.compactStep();
        try (KvStateMachine crashed = KvStateMachine.open(copyOfLive(), CONFIG)) {
          if (crashed.lastApplied().index() > 0) {
            crashes++;
            assertThat(crashed.hashKv(0)).isEqualTo(machine.hashKv(0));
            assertThat(finish(crashed)).isEqualTo(expected);
          }
        }
      }
      assertThat(finish(machine)).isEqualTo(expected);
    }
    assertThat(crashes).as("crashes after a flush").isGreaterThan(2);
  }

  /** Repeats the copy if a compaction of RocksDB has changed the files meanwhile. */
  private Path copyOfLive() throws IOException {
    Path live = dir.resolve("live");
    while (true) {
      Path copy = Files.createTempDirectory(dir, "crashed");
      try {
        List<Path> files = filesIn(live);
        for (Path file : files) {
          Path target = copy.resolve(live.relativize(file));
          Files.createDirectories(target.getParent());
          Files.copy(file, target);
        }
        if (files.equals(filesIn(live))) {
          return copy;
        }
      } catch (NoSuchFileException | UncheckedIOException changed) {
        continue;
      }
    }
  }

  private static List<Path> filesIn(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(Files::isRegularFile).sorted().toList();
    }
  }

  @Test
  void sizeLevelsOffWhileKeysAreOverwritten() {
    Random random = new Random(1);
    KvStateConfig config = KvStateConfig.DEFAULT;
    try (KvStateMachine machine = KvStateMachine.open(dir, config)) {
      long smallestLateSize = Long.MAX_VALUE;
      for (int round = 0; round < 16; round++) {
        List<Entry> puts = largePuts(machine.lastApplied().index() + 1, random);
        assertThat(machine.applyAll(puts, puts.get(puts.size() - 1).id())).hasSameSizeAs(puts);
        smallestLateSize =
            round < 12 ? Long.MAX_VALUE : Math.min(smallestLateSize, machine.space().fileBytes());
        KvCommand.Builder compaction = KvCommand.newBuilder();
        compaction.getCompactionBuilder().setRevision(machine.events().currentRevision());
        EntryId id = new EntryId(1, machine.lastApplied().index() + 1);
        assertThat(machine.apply(id, CommandCodec.encode(compaction)))
            .isInstanceOf(KvResult.Ok.class);
        while (machine.compactStep()) {
          assertThat(machine.compactionDone(compaction.getCompaction().getRevision())).isNotDone();
        }
      }
      assertThat(smallestLateSize).as("each round writes 20 MB").isLessThan(90_000_000);
    }
  }

  private static List<Entry> largePuts(long firstIndex, Random random) {
    List<Entry> puts = new ArrayList<>();
    for (int put = 0; put < 2_500; put++) {
      byte[] value = new byte[8_000];
      random.nextBytes(value);
      KvCommand.Builder command = KvCommand.newBuilder();
      command
          .getPutBuilder()
          .setKey(KvFixture.bytes("k" + put % 128))
          .setValue(ByteString.copyFrom(value));
      puts.add(Entry.command(new EntryId(1, firstIndex + put), CommandCodec.encode(command)));
    }
    return puts;
  }

  @Test
  void openViewKeepsRemovedHistory() {
    try (KvStateMachine machine = KvStateMachine.open(dir, CONFIG)) {
      writeAndCompact(machine);
      PublishedState before = machine.retain();
      try (StoreSnapshot rows = before.snapshot()) {
        assertThat(finish(machine)).isEqualTo(expectedRows());
        assertThat(rows.get(Tables.log(2, 0))).isNotNull();
      }
    }
  }
}
