package io.balsa.examples.chaos.fault;

import static io.balsa.examples.chaos.fault.Fault.fault;

import io.balsa.examples.chaos.cluster.ExitChecker.Cause;
import io.balsa.examples.chaos.fault.Fault.Injection;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Disk faults: full, failing, slow, corrupted and lost disks. Stateless. */
final class DiskFaults {
  static final Fault FULL_DISK =
      fault(
              "disk-full",
              "a member's disk is full; needs permission to mount a file system",
              DiskFaults::fillDisk)
          .needing(
              "permission to mount a file system", world -> !Mounts.of(world.cluster()).isEmpty());

  private static final int BLOCK_BYTES = 64 * 1024;
  private static final String CALLS = "fsync,fdatasync";
  private static final Duration END_DEADLINE = Duration.ofSeconds(10);

  private DiskFaults() {}

  static List<Fault> all() {
    return List.of(
        FULL_DISK,
        traced("eio", "fsync fails permanently with EIO", DiskFaults::failSyncs),
        traced("slow-disk", "each fsync is delayed by 0.3 s", DiskFaults::delaySyncs),
        fault("corrupt", "bits are flipped in a stopped member's files", DiskFaults::corrupt)
            .costingMember(),
        fault("disk-loss", "a member loses all its files and is replaced", DiskFaults::lose)
            .costingMember());
  }

  /** Fills a member's disk. Affects only members whose data directory is on a separate file system. */
  private static Injection fillDisk(FaultContext world, SplittableRandom random) {
    ClusterMember victim = FaultContext.any(random, Mounts.of(world.cluster()));
    world.supervisor().exits().begin(victim, Cause.FULL_DISK);
    Path ballast = victim.dataDir().resolve("ballast");
    long bytes = fill(ballast);
    return new Injection(
        world.text(victim) + " with " + (bytes >> 20) + " MiB",
        FaultContext.between(random, 1_000, 6_000),
        () -> {
          remove(ballast);
          world.supervisor().exits().end(victim, Cause.FULL_DISK);
        });
  }

  private static long fill(Path ballast) {
    byte[] block = new byte[BLOCK_BYTES];
    long bytes = 0;
    try (RandomAccessFile file = new RandomAccessFile(ballast.toFile(), "rw")) {
      while (true) {
        file.write(block);
        bytes += block.length;
      }
    } catch (IOException full) {
      return bytes;
    }
  }

  private static void remove(Path ballast) {
    try {
      Files.deleteIfExists(ballast);
    } catch (IOException e) {
      throw new HarnessException("can't delete " + ballast + ": " + e, e);
    }
  }

  private static Fault traced(String name, String meaning, Fault.Injector injector) {
    return fault(name, meaning, injector)
        .needing("strace (Debian: strace)", world -> Programs.onPath("strace").isPresent());
  }

  private static Injection failSyncs(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    world.supervisor().exits().affect(victim, Cause.DISK_ERROR);
    return trace(world, random, victim, "error=EIO:when=3+");
  }

  private static Injection delaySyncs(FaultContext world, SplittableRandom random) {
    return trace(world, random, world.victim(random), "delay_enter=300000");
  }

  /** Uses strace to change the result or duration of fsync. */
  private static Injection trace(
      FaultContext world, SplittableRandom random, ClusterMember victim, String injection) {
    String name = world.text(victim);
    String pid = Long.toString(victim.process().pid());
    String command =
        "strace -f -q -o /dev/null -p %s -e trace=%s -e inject=%s:%s"
            .formatted(pid, CALLS, CALLS, injection);
    Process strace = ExternalTools.start(List.of(command.split(" ")));
    Duration hold = FaultContext.between(random, 2_000, 6_000);
    return new Injection(
        name + " for " + hold.toMillis() + " ms", hold, () -> detach(world, victim, strace));
  }

  private static void detach(FaultContext world, ClusterMember victim, Process strace) {
    boolean stopped = !victim.isRunning();
    strace.destroy();
    if (!Await.holds(END_DEADLINE, () -> !strace.isAlive())) {
      strace.destroyForcibly();
    }
    world.log(victim.name() + (stopped ? " has stopped" : " is still running"));
  }

  /** Flips bits in the files of a stopped member. */
  private static Injection corrupt(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.replaceable(random);
    String name = world.text(victim);
    world.supervisor().kill(victim);
    List<Path> files = files(victim.dataDir());
    Path file = FaultContext.any(random, files);
    int flips = random.nextInt(1, 9);
    world.markCorrupted(victim);
    flip(file, flips, random);
    return new Injection(
        name + ": " + flips + " bits in " + victim.dataDir().relativize(file),
        Duration.ZERO,
        () -> world.supervisor().launch(victim));
  }

  private static List<Path> files(Path dir) {
    try (Stream<Path> all = Files.walk(dir)) {
      List<Path> files = new ArrayList<>();
      for (Path file : all.sorted().toList()) {
        // Skip RocksDB's LOG files. It never reads them, so corrupting them would have no effect.
        boolean isRead = !file.getFileName().toString().startsWith("LOG");
        if (Files.isRegularFile(file) && Files.size(file) > 0 && isRead) {
          files.add(file);
        }
      }
      return files;
    } catch (IOException e) {
      throw new HarnessException("can't read " + dir + ": " + e, e);
    }
  }

  private static void flip(Path file, int flips, SplittableRandom random) {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      for (int i = 0; i < flips; i++) {
        long at = random.nextLong(bytes.length());
        bytes.seek(at);
        int value = bytes.read();
        bytes.seek(at);
        bytes.write(value ^ 1 << random.nextInt(Byte.SIZE));
      }
    } catch (IOException e) {
      throw new HarnessException("can't corrupt " + file + ": " + e, e);
    }
  }

  /** Deletes all files of a member. */
  private static Injection lose(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.replaceable(random);
    String name = world.text(victim);
    world.lose(victim);
    return new Injection(
        name, FaultContext.between(random, 1_000, 5_000), () -> world.replace(victim));
  }
}
