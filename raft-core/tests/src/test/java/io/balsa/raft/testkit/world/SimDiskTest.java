package io.balsa.raft.testkit.world;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What survives which fault of a simulated disk. */
final class SimDiskTest {
  private static final Path DIRECTORY = Path.of("/data");
  private static final Path FILE = DIRECTORY.resolve("file");

  private final World world = new World(1);
  private final SimDisk disk = new SimDisk(world, "a");
  private final SimProcess process = world.newProcess("a");
  private final Disk mounted = disk.mount(process);

  @BeforeEach
  void createFile() throws IOException {
    mounted.createDirectories(DIRECTORY);
    mounted.replace(DIRECTORY, "file", new byte[] {1});
  }

  @Test
  void crashedProcessChangesNothingAndLosesItsLocks() throws IOException {
    assertThat(mounted.lock(FILE)).isPresent();
    disk.beforeChange(1, process::crash);

    assertThatThrownBy(() -> mounted.delete(FILE)).isInstanceOf(ProcessKilled.class);
    assertThatThrownBy(() -> mounted.deleteAll(FILE)).isInstanceOf(ProcessKilled.class);

    Disk next = disk.mount(world.newProcess("a"));
    assertThat(next.read(FILE)).containsExactly(1);
    assertThat(next.lock(FILE)).isPresent();
  }

  @Test
  void powerFailureLosesOnlyUnflushedChanges() throws IOException {
    Disk.File file = mounted.open(FILE, Disk.Access.WRITE);
    file.writeFully(ByteBuffer.wrap(new byte[] {2}), 0);
    mounted.rename(DIRECTORY, Path.of("/moved"));
    MemoryDisk unflushed = disk.copy();
    file.force();
    mounted.force(Path.of("/"));

    assertThat(afterPowerFailures(disk.copy())).containsOnly("moved 2");
    assertThat(afterPowerFailures(unflushed))
        .containsOnly("data 1", "data 2", "moved 1", "moved 2");
  }

  /** Otherwise, the file's earlier creation would reach the disk after its move, and give it two names. */
  @Test
  void flushedMoveOfANewFileLeavesNoFileAtItsFormerName() throws IOException {
    Path folder = DIRECTORY.resolve("folder");
    Path created = DIRECTORY.resolve("created");
    mounted.createDirectories(folder);
    mounted.open(created, Disk.Access.CREATE).close();
    mounted.rename(created, folder.resolve("moved"));
    mounted.force(folder);
    MemoryDisk flushed = disk.copy();

    for (int i = 0; i < 50; i++) {
      disk.restore(flushed);
      disk.losePower();
      assertThat(disk.files().files()).containsExactly(FILE, folder.resolve("moved"));
    }
  }

  private List<String> afterPowerFailures(MemoryDisk before) throws IOException {
    List<String> outcomes = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      disk.restore(before);
      disk.losePower();
      Path file = disk.files().files().get(0);
      outcomes.add(file.getName(0) + " " + disk.files().content(file)[0]);
    }
    return outcomes;
  }

  @Test
  void fullDiskAllowsDeletionsAndRecovers() throws IOException {
    disk.fill(World.SECOND);
    mounted.delete(FILE);
    assertThatThrownBy(() -> mounted.replace(DIRECTORY, "file", new byte[] {2}))
        .hasMessageContaining("No space");

    world.sleep(World.SECOND);
    mounted.replace(DIRECTORY, "file", new byte[] {2});

    assertThat(mounted.read(FILE)).containsExactly(2);
  }

  @Test
  void healingSpeedsUpTheRemainingFlushesOfATask() {
    disk.setFlushNanos(0);
    disk.slowDown(World.SECOND, World.SECOND);
    process.io().execute(() -> flush(50));
    world.after(2500 * World.MILLI, disk::heal);

    assertThat(world.join(CompletableFuture.supplyAsync(world::now, process.io())))
        .isBetween(3 * World.SECOND, 3500 * World.MILLI);
  }

  private void flush(int times) {
    try {
      for (int i = 0; i < times; i++) {
        mounted.force(DIRECTORY);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void stalledDiskHoldsTheLaneThatFlushes() {
    disk.stall(World.SECOND);
    process.io().execute(() -> FileLogStore.on(mounted, Path.of("/log"), 4096).close());

    assertThat(world.join(CompletableFuture.supplyAsync(world::now, process.io())))
        .isBetween(World.SECOND, 2 * World.SECOND);
  }
}
