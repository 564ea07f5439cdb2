package io.balsa.raft.storage.rocksdb.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.testkit.contract.LogModel;
import io.balsa.raft.testkit.contract.RandomBatches;
import io.balsa.raft.testkit.storage.CorruptionOutcome;
import io.balsa.raft.testkit.storage.Damage;
import io.balsa.raft.testkit.storage.RandomCases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages one place of a log on RocksDB, which lies partly in sorted files and partly in the write-ahead log.
 * {@code -Dsweep.cases=20000} runs more cases.
 */
@Tag("slow")
final class RocksCorruptionSweepTest {
  private static final GroupId GROUP = GroupId.of(0);

  @TempDir private Path temporary;

  /** An undamaged log: its expected content, its files, and an older copy of these files. */
  private record Reference(LogModel log, Damage.Directory files, Damage.Directory older) {}

  @Test
  void damageIsRepairedRefusedOrHarmless() throws Exception {
    RandomCases replay = RandomCases.of("sweep", 150);
    Map<Damage.Kind, Map<CorruptionOutcome, Integer>> verdicts = new TreeMap<>();
    Reference reference = write("mine", 31);
    Reference neighbour = write("neighbours", 32);
    for (long seed = replay.seed(); seed < replay.seed() + replay.cases(); seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      Damage.Directory files = new Damage.Directory(reference.files());
      Damage damage = Damage.in(files, neighbour.files(), reference.older(), random);
      try {
        verdicts
            .computeIfAbsent(damage.kind(), kind -> new TreeMap<>())
            .merge(verdictOf(files, reference), 1, Integer::sum);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError(
            damage
                + "\nreplay: -Dtest=RocksCorruptionSweepTest -Dsweep.cases=1 "
                + replay.command(seed),
            e);
      }
    }
    System.out.println("sweep: the log on RocksDB: " + verdicts);
  }

  private CorruptionOutcome verdictOf(Damage.Directory files, Reference reference)
      throws IOException {
    Path directory = temporary.resolve("damaged");
    Files.createDirectories(directory);
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Files.write(directory.resolve(file.getKey()), file.getValue());
    }
    try (RocksLogStore store = RocksLogStore.at(directory)) {
      RestoredState found = store.open(GROUP);
      long first = found.base().index() + 1;
      List<Entry> entries = store.read(GROUP, first, Long.MAX_VALUE, Long.MAX_VALUE);
      if (isThatOf(reference.log(), found, entries)) {
        return CorruptionOutcome.HARMLESS;
      }
      throw new AssertionError("neither refused nor whole: " + found);
    } catch (StorageException refused) {
      assertThat(refused).message().isNotBlank();
      return CorruptionOutcome.REFUSED;
    } finally {
      Directories.delete(directory);
    }
  }

  private static boolean isThatOf(LogModel model, RestoredState found, List<Entry> entries) {
    LogModel log = model.copy();
    try {
      log.adopt(found);
    } catch (AssertionError e) {
      return false;
    }
    return found.equals(log.expected())
        && entries.equals(log.read(log.base().index() + 1, Long.MAX_VALUE, Long.MAX_VALUE));
  }

  private Reference write(String name, long seed) throws IOException {
    Path directory = temporary.resolve(name);
    RandomBatches steps = new RandomBatches(seed);
    LogModel log = new LogModel();
    Damage.Directory older = new Damage.Directory();
    Damage.Directory crashed = older;
    for (int start = 0;
        start < 3;
        start++) { // each stop writes the write-ahead log into a sorted file
      try (RocksLogStore store = RocksLogStore.at(directory)) {
        log.adopt(store.open(GROUP));
        for (int i = 0; i < 40; i++) {
          PersistBatch batch = steps.batch(GROUP, log);
          store.persist(List.of(batch));
          log.persist(batch);
        }
        older = crashed;
        crashed = files(directory);
      }
    }
    return new Reference(log, crashed, older);
  }

  private static Damage.Directory files(Path directory) throws IOException {
    Damage.Directory files = new Damage.Directory();
    for (Path file : Directories.files(directory)) {
      String name = file.getFileName().toString();
      if (!name.startsWith("LOG") && Files.isRegularFile(file)) { // RocksDB's text log
        files.put(name, Files.readAllBytes(file));
      }
    }
    return files;
  }
}
