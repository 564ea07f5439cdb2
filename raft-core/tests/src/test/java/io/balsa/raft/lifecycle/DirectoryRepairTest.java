package io.balsa.raft.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair.State;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.disk.RandomCases;
import io.balsa.raft.testkit.disk.RecoveryWorkload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that the repair of a data directory survives power failures. */
final class DirectoryRepairTest {
  private static final Path DATA = Path.of("/data");
  private static final Path LOG = DATA.resolve("log");

  private record Owner(Disk disk, boolean hasQuorum) implements DirectoryRepair.Steps {
    DirectoryRepair repair() {
      return new DirectoryRepair(disk, DATA);
    }

    void writeLog() throws IOException {
      disk.createDirectories(LOG);
      disk.replace(LOG, "segment", new byte[] {7});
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
      repair().setAside(LOG);
    }
  }

  @Test
  void nothingChangesWithoutAQuorum() throws IOException {
    Owner owner = new Owner(new MemoryDisk(), false);
    owner.writeLog();
    owner.repair().recordCluster(42);

    assertThatThrownBy(() -> owner.repairAt(Duration.ZERO)).hasMessage("no quorum of cluster 42");

    assertThat(owner.disk().list(DATA)).containsExactly("cluster", "log");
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
        .containsExactly("log", "log.damaged-2", "log.damaged-3", "repair");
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
}
