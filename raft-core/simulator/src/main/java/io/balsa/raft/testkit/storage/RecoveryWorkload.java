package io.balsa.raft.testkit.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.disk.FaultyDisk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * A test workload that writes a few small files and can recover its state from them. Tests run the workload repeatedly,
 * each time with a different failing disk call, or with a crash before each change. Not thread-safe.
 *
 * @param <T> the type of the recovered state, which must implement {@code equals}
 */
public abstract class RecoveryWorkload<T> {
  private final Path directory;
  private T acknowledged;
  private T attempted;

  /**
   * @param directory the directory that every error message must name
   * @param nothing the recovered state of an empty disk
   */
  protected RecoveryWorkload(Path directory, T nothing) {
    this.directory = directory;
    this.acknowledged = nothing;
    this.attempted = nothing;
  }

  /** A step of the workload. */
  protected interface Step {
    void run() throws Exception;
  }

  /**
   * Runs the workload. Implementations must make each change in a {@link #step}, and must throw an exception at the
   * first failing disk call.
   */
  protected abstract void run(Disk disk) throws Exception;

  /** Recovers the state from the files, as a restart would. */
  protected abstract T recover(Disk disk) throws Exception;

  /**
   * Runs a step that produces the given state. After the step has returned, a recovery must restore this state. After a
   * crash during the step, a recovery may also restore the previous state.
   */
  protected final void step(T result, Step step) throws Exception {
    attempted = result;
    step.run();
    acknowledged = result;
  }

  /**
   * Runs the workload repeatedly, so that each disk call fails in turn: with EIO, with ENOSPC, or by transferring fewer
   * bytes than requested. Each kind of failure is tested as a single failure and as a permanent one.
   */
  public static void failEachCall(Supplier<? extends RecoveryWorkload<?>> workloads) {
    FaultyDisk healthy = new FaultyDisk(new MemoryDisk());
    errorMessage(workloads.get(), healthy, "without a fault");
    for (FaultyDisk.Fault fault : FaultyDisk.Fault.values()) {
      for (long call = 1; call <= healthy.calls(); call++) {
        for (boolean isPermanent : new boolean[] {false, true}) {
          RecoveryWorkload<?> workload = workloads.get();
          workload.fail(fault, call, isPermanent);
        }
      }
    }
  }

  private void fail(FaultyDisk.Fault fault, long call, boolean isPermanent) {
    String caseName = fault + (isPermanent ? " from call " : " at call ") + call;
    MemoryDisk memory = new MemoryDisk();
    FaultyDisk disk = new FaultyDisk(memory);
    disk.failAt(call, fault, isPermanent);
    String errorMessage = errorMessage(this, disk, caseName);
    // The workload must stop at a failure instead of retrying. A second flush would report success,
    // although the data of the failed flush is lost (trap D4).
    boolean mustFail = disk.failed() && fault != FaultyDisk.Fault.SHORT;
    assertThat(errorMessage.isEmpty()).as("%s: %s", caseName, errorMessage).isEqualTo(!mustFail);
    if (mustFail) {
      assertThat(errorMessage).as(caseName).contains(directory.toString(), fault.message());
    }
    check(memory, new SplittableRandom(call), caseName);
  }

  /** Returns the error message, or an empty string if the workload succeeded. */
  private static String errorMessage(
      RecoveryWorkload<?> workload, FaultyDisk disk, String caseName) {
    try {
      workload.run(disk);
      return "";
    } catch (AssertionError e) {
      throw new AssertionError(caseName, e);
    } catch (Exception e) {
      assertThat(disk.failed()).as("%s: %s", caseName, e).isTrue();
      return String.valueOf(e.getMessage());
    }
  }

  /**
   * Before every change, simulates both a power failure and a killed process, and checks the recovered state. The seed
   * determines which data the power failures lose.
   */
  public static void crashBeforeEachChange(
      Supplier<? extends RecoveryWorkload<?>> workloads, RandomCases replay) {
    for (long seed = replay.seed(); seed < replay.seed() + replay.cases(); seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      RecoveryWorkload<?> workload = workloads.get();
      MemoryDisk disk = new MemoryDisk();
      String caseName = replay.command(seed);
      disk.beforeEachChange(() -> workload.check(disk, random, caseName));
      try {
        workload.run(disk);
      } catch (Exception e) {
        throw new AssertionError(caseName, e);
      }
      workload.check(disk, random, caseName);
    }
  }

  private void check(MemoryDisk disk, SplittableRandom random, String caseName) {
    checkAfter(disk.killProcess(), random, caseName + ", process killed");
    checkAfter(disk.losePower(random), random, caseName + ", power failure");
  }

  /**
   * Checks the recovered state. The recovery must have made this state durable, so a second power failure must not
   * change it.
   */
  private void checkAfter(MemoryDisk disk, SplittableRandom random, String caseName) {
    try {
      T recover = recover(disk);
      assertThat(recover).as(caseName).isIn(acknowledged, attempted);
      assertThat(recover(disk.losePower(random)))
          .as("%s, after another power failure", caseName)
          .isEqualTo(recover);
    } catch (Exception e) {
      throw new AssertionError(caseName, e);
    }
  }
}
