package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.storage.CorruptionOutcome;
import io.balsa.raft.testkit.storage.Damage;
import io.balsa.raft.testkit.storage.RandomCases;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Corrupts the snapshots of three groups in one place. Each group must restore its snapshot unchanged or refuse to start.
 * Options: {@code -Dsweep.cases=20000 -Dsim.first=1}.
 */
@Tag("slow")
final class SnapshotCorruptionSweepTest {
  private static final Path DIRECTORY = Path.of("/member/snapshots");
  private static final List<GroupId> GROUPS = List.of(GroupId.of(1), GroupId.of(2), GroupId.of(3));

  private record Reference(Damage.Directory files, Damage.Directory older) {}

  @Test
  void corruptedSnapshotIsRejectedOrReadsCorrectly() throws Exception {
    RandomCases replay = RandomCases.of("sweep", 500);
    Map<Damage.Kind, Map<CorruptionOutcome, Integer>> verdicts = new TreeMap<>();
    Reference reference = write();
    Reference neighbour = write();
    for (long seed = replay.seed(); seed < replay.seed() + replay.cases(); seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      Damage.Directory files = new Damage.Directory(reference.files());
      Damage damage = Damage.in(files, neighbour.files(), reference.older(), random);
      try {
        verdicts
            .computeIfAbsent(damage.kind(), kind -> new TreeMap<>())
            .merge(verdictOf(files), 1, Integer::sum);
      } catch (RuntimeException | IOException | AssertionError e) {
        throw new AssertionError(
            damage
                + "\nreplay: -Dtest=SnapshotCorruptionSweepTest -Dsweep.cases=1 "
                + replay.command(seed),
            e);
      }
    }
    System.out.println("sweep: snapshots: " + verdicts);
  }

  private static CorruptionOutcome verdictOf(Damage.Directory files) throws IOException {
    MemoryDisk disk = new MemoryDisk();
    disk.createDirectories(DIRECTORY);
    files.forEach((name, content) -> disk.replace(DIRECTORY.resolve(name), content));
    CorruptionOutcome verdict = CorruptionOutcome.HARMLESS;
    try (SnapshotStore store = FileSnapshotStore.on(disk, DIRECTORY)) {
      for (GroupId group : GROUPS) {
        verdict = isRejected(store, group) ? CorruptionOutcome.REFUSED : verdict;
      }
    } catch (StorageException refused) {
      assertThat(refused).hasMessageContaining(DIRECTORY.toString());
      return CorruptionOutcome.REFUSED;
    }
    return verdict;
  }

  /** Opens the group like a host, which plans the recovery from both log and snapshot. */
  private static boolean isRejected(SnapshotStore store, GroupId group) {
    SnapshotMeta written = meta(group, 2);
    RestoredState log =
        new RestoredState(
            2, new HardState(2, Optional.empty()), written, List.of(), written.index(), List.of());
    try {
      GroupRecovery plan =
          GroupRecovery.plan(group, log, store.latest(group), Optional.empty(), Membership.NONE);
      assertThat(plan.restore()).contains(written);
    } catch (StorageException refused) {
      assertThat(refused.getMessage()).containsAnyOf(DIRECTORY.toString(), "the state ends at");
      return true;
    }
    byte[] content = content(group, 2);
    int read = 0;
    try (InputStream in = store.open(group, written)) {
      byte[] piece = new byte[10_000];
      for (int count = in.read(piece); count >= 0; count = in.read(piece)) {
        assertThat(Arrays.equals(piece, 0, count, content, read, read + count))
            .as("bytes %d to %d of the snapshot of %s", read, read + count, group)
            .isTrue();
        read += count;
      }
    } catch (IOException | StorageException refused) {
      assertThat(refused).hasMessageContaining(DIRECTORY.toString());
      return true;
    }
    assertThat(read).isEqualTo(content.length);
    return false;
  }

  private static Reference write() throws IOException {
    MemoryDisk disk = new MemoryDisk();
    try (SnapshotStore store = FileSnapshotStore.on(disk, DIRECTORY)) {
      save(store, 1);
      Damage.Directory older = files(disk);
      save(store, 2);
      return new Reference(files(disk), older);
    }
  }

  private static void save(SnapshotStore store, int version) {
    for (GroupId group : GROUPS) {
      try (SnapshotStore.Writer writer = store.create(group, meta(group, version))) {
        writer.write(Bytes.wrap(content(group, version)));
        writer.commit();
      }
    }
  }

  private static Damage.Directory files(MemoryDisk disk) throws IOException {
    Damage.Directory files = new Damage.Directory();
    for (Path file : disk.files()) {
      files.put(file.getFileName().toString(), disk.content(file));
    }
    return files;
  }

  private static SnapshotMeta meta(GroupId group, int version) {
    return new SnapshotMeta(
        new EntryId(version, 10 * group.value() + version), SnapshotMeta.NONE.membership());
  }

  private static byte[] content(GroupId group, int version) {
    byte[] content = new byte[(int) (group.value() - 1) * 70_000 * version];
    new Random(group.value() + 10 * version).nextBytes(content);
    return content;
  }
}
