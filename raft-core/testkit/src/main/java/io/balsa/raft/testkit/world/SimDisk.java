package io.balsa.raft.testkit.world;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.disk.FaultyDisk;
import io.balsa.raft.testkit.disk.InterceptedDisk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The disk of a host, which outlives its processes. A crash of the process keeps the page cache; {@link #losePower}
 * doesn't. Paths must be absolute.
 *
 * <p>A flush takes time without blocking. It has its effect at once and keeps the lane busy afterwards. It also delays
 * the next task that finds this lane idle, so that data stays unflushed for as long as on a real disk.
 */
public final class SimDisk {
  private final World world;
  private final String host;
  private final SplittableRandom random;
  private MemoryDisk files = new MemoryDisk();
  private @Nullable SimProcess user;
  private long flushNanos;
  private long slowMinNanos;
  private long slowMaxNanos;
  private long stalledUntil;
  private long fullUntil;
  private boolean isCopyOnWrite;
  private int callsUntilError;
  private int changesUntilAction;
  private Runnable action = () -> {};
  private long errors;

  /** Creates an empty disk whose flushes take about 0.1, 1 or 5 ms. */
  public SimDisk(World world, String host) {
    this.world = world;
    this.host = host;
    this.random = world.random("disk " + host);
    this.flushNanos = new long[] {100, 1_000, 5_000}[random.nextInt(3)] * World.MICRO;
  }

  /** Returns the file system for a process. After its crash, every call throws {@link ProcessKilled}. */
  public Disk mount(SimProcess process) {
    if (user != process) {
      if (user != null && user.isAlive()) {
        throw new IllegalStateException("another process is using the disk of " + host);
      }
      user = process;
      process.onCrash(files::releaseLocks);
    }
    return new Mount(process);
  }

  /** Returns the files, without faults or delays. The result is valid until a power failure or {@link #restore}. */
  public MemoryDisk files() {
    return files;
  }

  /** Crashes the process, and loses any part of the unflushed sectors and directory changes. */
  public void losePower() {
    replaceFiles(files.losePower(random));
  }

  /** Returns a copy of all files. */
  public MemoryDisk copy() {
    return files.killProcess();
  }

  /** Crashes the process, and replaces all files with those of a {@link #copy}, which may be of another disk. */
  public void restore(MemoryDisk copy) {
    replaceFiles(copy.killProcess());
  }

  /** Crashes the process, and deletes all files. */
  public void wipe() {
    replaceFiles(new MemoryDisk());
  }

  private void replaceFiles(MemoryDisk replacement) {
    files = replacement;
    if (user != null) {
      user.crash();
    }
  }

  /** Flips a bit in one of the matching files, outside its trailing zeros. Returns the file, if one was changed. */
  public Optional<Path> flipBit(Predicate<Path> candidates) {
    List<Path> paths = files.files().stream().filter(candidates).toList();
    return paths.isEmpty()
        ? Optional.empty()
        : Optional.of(paths.get(random.nextInt(paths.size())))
            .filter(path -> files.flipBit(path, random));
  }

  /**
   * Runs an action in the middle of a task, before the n-th write, flush or directory change from now (1 is the next).
   * If the action crashes the process, that change doesn't happen. Replaces an action that hasn't run yet.
   */
  public void beforeChange(int n, Runnable action) {
    this.changesUntilAction = n;
    this.action = action;
  }

  /** Lets the n-th call from now fail with an I/O error (1 is the next). A failed flush loses its data, as on Linux. */
  public void failCall(int n) {
    callsUntilError = n;
  }

  /** Refuses to create and extend files for this long. Sometimes overwriting fails too, as with copy-on-write. */
  public void fill(long nanos) {
    fullUntil = world.now() + nanos;
    isCopyOnWrite = random.nextInt(3) == 0;
  }

  /** Like {@link #fill}, but overwriting always fails too. */
  public void fillCopyOnWrite(long nanos) {
    fill(nanos);
    isCopyOnWrite = true;
  }

  public boolean isFull() {
    return world.now() < fullUntil;
  }

  /** Returns how many calls have failed because of {@link #failCall} or {@link #fill}. */
  public long errors() {
    return errors;
  }

  /**
   * Makes the disk hang for this long. An executor that flushes meanwhile stalls until that time is over, or until {@link
   * SimProcess#resume}.
   */
  public void stall(long nanos) {
    stalledUntil = world.now() + nanos;
  }

  /** Returns the mean duration of a flush. */
  public long flushNanos() {
    return flushNanos;
  }

  public void setFlushNanos(long meanNanos) {
    flushNanos = meanNanos;
  }

  /** Makes each flush take a random time within these bounds, until {@link #heal}. */
  public void slowDown(long minNanos, long maxNanos) {
    slowMinNanos = minNanos;
    slowMaxNanos = maxNanos;
  }

  /** Cancels {@link #beforeChange}, {@link #slowDown}, {@link #failCall}, {@link #fill} and {@link #stall}. */
  public void heal() {
    changesUntilAction = 0;
    callsUntilError = 0;
    fullUntil = 0;
    stalledUntil = 0;
    slowDown(0, 0);
  }

  private final class Mount extends InterceptedDisk {
    private final SimProcess process;

    Mount(SimProcess process) {
      super(files);
      this.process = process;
    }

    @Override
    public long newStoreId() {
      return random.nextLong();
    }

    @Override
    protected boolean intercept(Call call) throws IOException {
      process.checkAlive();
      if (call.isChange() && changesUntilAction > 0 && --changesUntilAction == 0) {
        world.check(action);
        process.checkAlive();
      }
      if (callsUntilError > 0 && --callsUntilError == 0) {
        throw error(call, FaultyDisk.Fault.BROKEN);
      }
      if (isFull()
          && (call == Call.CREATE
              || call == Call.EXTEND
              || (call == Call.WRITE && isCopyOnWrite))) {
        throw error(call, FaultyDisk.Fault.FULL);
      }
      SimPool pool = world.scheduler.current;
      if (call == Call.FORCE && pool != null) {
        chargeFlush(pool);
        if (world.now() < stalledUntil) {
          process.stall(pool.name, stalledUntil - world.now());
        }
      }
      return false;
    }

    /**
     * Keeps a pool busy for one flush. A task makes all its flushes at one instant, but waits for them in sequence. So a slow flush
     * takes its time only if the disk is still slow when that wait begins.
     */
    private void chargeFlush(SimPool pool) {
      if (slowMaxNanos > 0) {
        long nanos = random.nextLong(slowMinNanos, slowMaxNanos + 1);
        pool.chargeLazily(() -> slowMaxNanos > 0 ? nanos : flushNanos);
        pool.charge(0, random.nextLong(flushNanos + 1));
      } else {
        pool.charge(random.nextLong(flushNanos + 1), random.nextLong(flushNanos + 1));
      }
    }

    private IOException error(Call call, FaultyDisk.Fault fault) {
      errors++;
      world.trace().note(host, "disk: " + call + " fails: " + fault.message());
      return new IOException(fault.message());
    }
  }
}
