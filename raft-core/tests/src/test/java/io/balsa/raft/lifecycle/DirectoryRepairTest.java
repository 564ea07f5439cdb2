package io.balsa.raft.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair.State;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.storage.RandomCases;
import io.balsa.raft.testkit.storage.RecoveryWorkload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the repair of a data directory survives power failures. */
final class DirectoryRepairTest {
  private static final Path DATA = Path.of("/data");
  private static final Path LOG = DATA.resolve("log");
  private static final Path STATE = DATA.resolve("state");
  private static final Path SNAPSHOTS = DATA.resolve("snapshots");
  private static final List<Path> PARTS = List.of(LOG, STATE, SNAPSHOTS);

  private record Owner(Disk disk, boolean hasQuorum) implements DirectoryRepair.Steps {
    DirectoryRepair repair() {
      return new DirectoryRepair(disk, DATA);
    }

    void writeLog() throws IOException {
      fill(disk, List.of(LOG));
      repair().recordCluster(42);
    }

    void repairAt(Duration time) throws IOException {
      repair().run("checksum\nmismatch", time.toMillis(), this);
    }

    @Override
    public void confirmQuorum(long cluster) throws IOException {
      if (!hasQuorum) {
        throw new IOException("no quorum of cluster " + cluster);
      }
    }

    @Override
    public void clear() throws IOException {
      repair().clear(LOG, List.of(), false);
    }
  }

  @Test
  void nothingChangesWithoutAQuorum() throws IOException {
    Owner owner = new Owner(new MemoryDisk(), false);
    owner.writeLog();

    assertThatThrownBy(() -> owner.repairAt(Duration.ZERO)).hasMessage("no quorum of cluster 42");

    assertThat(owner.disk().list(DATA)).containsExactly("cluster", "log");
  }

  /** Deleting the record would cancel a repair, and let a member vote with damaged data. */
  @Test
  void unreadableRecordOfARepairAdvisesARefill() throws IOException {
    Owner owner = new Owner(new MemoryDisk(), true);
    owner.writeLog();
    owner.disk().replace(DATA, "repair", new byte[1]);

    assertThatThrownBy(() -> owner.repair().state())
        .hasMessageContainingAll("majority", "refill-empty-directory")
        .hasMessageNotContaining("Delete it");
  }

  @Test
  void thirdRepairWaitsForTenMinutesAndTwoLogsAreKept() throws IOException {
    Owner owner = new Owner(new MemoryDisk(), true);
    for (int minute = 0; minute < 2; minute++) {
      owner.writeLog();
      owner.repairAt(Duration.ofMinutes(minute));
    }
    owner.writeLog();

    assertThatThrownBy(() -> owner.repairAt(Duration.ofMinutes(9)))
        .hasMessageContaining("probably failing");
    owner.repairAt(Duration.ofMinutes(11));

    assertThat(owner.disk().list(DATA))
        .containsExactly("cluster", "log", "log.damaged-2", "log.damaged-3", "repair");
  }

  /**
   * Repairs a directory twice. The recovered state is the number of logs that were set aside. Only two repairs are allowed in ten
   * minutes, so the second one fails if an interrupted repair is counted twice.
   */
  private static final class TwoRepairs extends RecoveryWorkload<Long> {
    TwoRepairs() {
      super(DATA, 0L);
    }

    @Override
    protected void run(Disk disk) throws Exception {
      Owner owner = new Owner(disk, true);
      for (long repairs = 1; repairs <= 2; repairs++) {
        owner.writeLog();
        step(repairs, () -> owner.repair().recordDamage("damage ".repeat(80)));
        owner.repairAt(Duration.ZERO);
      }
    }

    @Override
    protected Long recover(Disk disk) throws IOException {
      Owner owner = new Owner(disk, true);
      disk.createDirectories(DATA);
      disk.force(DATA);
      if (owner.repair().state() != State.USABLE) {
        owner.repairAt(Duration.ZERO);
      }
      return disk.list(DATA).stream().filter(name -> name.startsWith("log.damaged-")).count();
    }
  }

  @Test
  void interruptedRepairIsCompletedOnce() {
    RecoveryWorkload.crashBeforeEachChange(TwoRepairs::new, RandomCases.of("crash", 10));
  }

  @Test
  void possibleOnlyCopiesSurviveLaterRepairsAndShareANumber() throws IOException {
    MemoryDisk disk = new MemoryDisk();
    fill(disk, List.of(LOG));
    clear(disk, false);
    assertThat(new DirectoryRepair(disk, DATA).listKept(PARTS))
        .as("without a recorded cluster")
        .containsExactly(DATA.resolve("log.kept-1"));
    new DirectoryRepair(disk, DATA).recordCluster(42);

    for (boolean mayBeOnlyCopy : List.of(true, false, true, false, false)) {
      fill(disk, List.of(LOG, STATE));
      clear(disk, mayBeOnlyCopy);
    }

    assertThat(foldersWithData(disk))
        .containsExactly(
            "log.damaged-2",
            "log.damaged-3",
            "log.kept-1",
            "log.kept-2",
            "log.kept-3",
            "state.kept-2",
            "state.kept-3");
  }

  @Test
  void numberOfACancelledRepairIsNotUsedForNewFiles() throws IOException {
    MemoryDisk disk = new MemoryDisk();
    fill(disk, List.of(DATA.resolve("log.kept-1"), LOG, STATE));
    disk.replace(DATA, "keeping", new byte[] {'1', '\n'});

    clear(disk, false);

    assertThat(foldersWithData(disk)).containsExactly("log.kept-1", "log.kept-2", "state.kept-2");
  }

  @Test
  void filesThatACancelledRepairHasCollectedAreNotOverwritten() throws IOException {
    MemoryDisk disk = new MemoryDisk();
    Path collected = LOG.resolve("log.damaged-tmp");
    fill(disk, List.of(collected));
    disk.replace(LOG, "data", new byte[] {8});

    assertThatThrownBy(() -> clear(disk, true)).hasMessageContaining(collected.toString());

    assertThat(disk.read(collected.resolve("data"))).containsExactly(7);
  }

  /** As in a server, the reason for keeping the data is a file in the state, which the interrupted call may have moved. */
  private static final class KeptData extends RecoveryWorkload<List<String>> {
    private boolean isFilled;

    KeptData() {
      super(DATA, List.of());
    }

    @Override
    protected void run(Disk disk) throws Exception {
      fill(disk, PARTS);
      new DirectoryRepair(disk, DATA).recordCluster(42);
      step(List.of("log.kept-1", "snapshots.kept-1", "state.kept-1"), () -> isFilled = true);
      clear(disk, true);
    }

    @Override
    protected List<String> recover(Disk disk) throws IOException {
      if (!isFilled) {
        return List.of();
      }
      clear(disk, disk.exists(STATE.resolve("data")));
      return foldersWithData(disk);
    }
  }

  @Test
  void interruptedClearingKeepsAllPartsUnderOneNumber() {
    RecoveryWorkload.crashBeforeEachChange(KeptData::new, RandomCases.of("crash", 10));
  }

  private static void fill(Disk disk, List<Path> folders) throws IOException {
    for (Path folder : folders) {
      disk.createDirectories(folder);
      disk.replace(folder, "data", new byte[] {7});
    }
  }

  private static void clear(Disk disk, boolean mayBeOnlyCopy) throws IOException {
    new DirectoryRepair(disk, DATA).clear(LOG, List.of(STATE, SNAPSHOTS), mayBeOnlyCopy);
  }

  private static List<String> foldersWithData(Disk disk) throws IOException {
    List<String> folders = new ArrayList<>();
    for (String name : disk.list(DATA)) {
      if (disk.exists(DATA.resolve(name).resolve("data"))) {
        folders.add(name);
      }
    }
    return folders;
  }
}
