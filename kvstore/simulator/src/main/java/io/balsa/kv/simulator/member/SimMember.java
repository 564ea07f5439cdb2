package io.balsa.kv.simulator.member;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.server.MemberRestorer;
import io.balsa.kv.server.StoppedMemberState;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.snapshot.StateSource;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** A machine with its disk, on which one process of a member runs at a time. No method blocks. */
public final class SimMember {
  public static final Path DATA_DIR = Path.of("/data");

  static final Path FILES_DIR = DataDirectory.filesIn(DATA_DIR);

  public static final Path STATE_DIR = FILES_DIR.resolve("state");

  /** The store version that later starts support; see {@code NextBuild}. */
  public int release;

  final SimMembers machines;
  private final String name;
  private final SimDisk disk;
  private List<String> flags = List.of();
  private @Nullable MemberProcess latest;
  private Path logDir;
  private long freeBytes = 1L << 40;

  SimMember(SimMembers machines, String name) {
    this.machines = machines;
    this.name = name;
    this.release = machines.release;
    this.logDir = machines.limits.logDir();
    this.disk = new SimDisk(machines.world, name);
  }

  public String name() {
    return name;
  }

  public String peerUrl() {
    return "http://" + name + ":2380";
  }

  public String clientUrl() {
    return "http://" + name + ":2379";
  }

  public SimDisk disk() {
    return disk;
  }

  // The process.

  /** Runs {@code balsa} with these flags, which override the machine's name and URLs and the seed's limits. */
  @CanIgnoreReturnValue
  public MemberProcess start(List<String> given) {
    flags = List.copyOf(given);
    List<String> all = new ArrayList<>(machines.limits.flags());
    all.add("--name=" + name);
    all.add("--data-dir=" + DATA_DIR);
    all.add("--wal-dir=" + logDir.getParent());
    all.add("--listen-peer-urls=http://0.0.0.0:2380");
    all.add("--initial-advertise-peer-urls=" + peerUrl());
    all.add("--advertise-client-urls=" + clientUrl());
    all.addAll(given);
    latest = new MemberProcess(this, Flags.parse(all, new TreeMap<>()));
    return latest;
  }

  /** Starts with the flags of the last start. */
  @CanIgnoreReturnValue
  public MemberProcess restart() {
    return start(flags);
  }

  /** Returns the process, also while it starts or stops. */
  public Optional<MemberProcess> process() {
    return isUp() ? Optional.ofNullable(latest) : Optional.empty();
  }

  public boolean isUp() {
    return latest != null && latest.runtime().isAlive();
  }

  public boolean isReady() {
    return latest != null && latest.isReady();
  }

  public Optional<Engine> engine() {
    return process().flatMap(MemberProcess::engine);
  }

  public Optional<Dispatcher> dispatcher() {
    return process().flatMap(MemberProcess::dispatcher);
  }

  /** Sends SIGTERM. */
  public void stop() {
    process().ifPresent(MemberProcess::stop);
  }

  /** Sends SIGKILL. The member loses its unflushed state, but the disk keeps its cache. */
  public void crash() {
    process().ifPresent(process -> process.runtime().crash());
  }

  public void losePower() {
    machines.peerPorts.onPowerFailure(name);
    disk.losePower();
  }

  // The disk.

  /** Returns the identity in the data directory, even that of a removed member. */
  public Optional<MemberIdentity> identity() {
    try {
      return Optional.of(
          MemberIdentity.decode(disk.files().content(FILES_DIR.resolve("identity"))));
    } catch (IOException missing) {
      return Optional.empty();
    }
  }

  /** Returns the id of the directory in which the engine runs. A repair changes it. */
  public long directory() {
    return engine().orElseThrow().context().node().identity().directory();
  }

  public void wipe() {
    disk.wipe();
  }

  public void copyDiskFrom(SimMember other) {
    disk.restore(other.disk.copy());
    logDir = other.logDir;
  }

  /** Flips a bit in a file of the log. Returns false if nothing was changed. The member may never read this bit. */
  @CanIgnoreReturnValue
  public boolean damageLog() {
    return disk.flipBit(file -> logDir.equals(file.getParent())).isPresent();
  }

  public boolean hasFlushedState() {
    return disk.files().exists(STATE_DIR.resolve(HeapStore.FILE));
  }

  /** Damages the flushed state of a stopped member, which its next start detects. Returns false if there is none. */
  @CanIgnoreReturnValue
  public boolean damageState() {
    return disk.flipBit(STATE_DIR.resolve(HeapStore.FILE)::equals).isPresent();
  }

  /** Damages the state of a stopped member so that only some reads fail. Returns false if there is no state. */
  @CanIgnoreReturnValue
  public boolean damageStateBlock() {
    boolean hasState = hasFlushedState();
    if (hasState) {
      disk.files().replace(SimEnvironment.BAD_BLOCK, new byte[0]);
    }
    return hasState;
  }

  /** Lets no further read find a block that {@link #damageStateBlock} has damaged. */
  public void hideDamagedBlock() {
    disk.files().deleteAll(SimEnvironment.BAD_BLOCK);
  }

  /** Sets the free space that the member measures, of which 64 KiB are its reserve. Doesn't make writes fail. */
  public void setFreeBytes(long bytes) {
    freeBytes = bytes;
  }

  long freeBytes() {
    return freeBytes;
  }

  /**
   * Runs {@code balsactl snapshot restore} on the empty disk, without increasing the revision.
   *
   * @param snapshot a saved snapshot
   * @param cluster the members of the new cluster, including this one
   * @return completes when the member can be started. Fails with the tool's exception, or if the tool is killed
   */
  public CompletableFuture<MemberRestorer.Result> restore(
      byte[] snapshot, boolean standby, List<SimMember> cluster) {
    return restore(snapshot, standby, cluster, 0);
  }

  /** Like {@link #restore(byte[], boolean, List)}, with {@code --bump-revision}. */
  public CompletableFuture<MemberRestorer.Result> restore(
      byte[] snapshot, boolean standby, List<SimMember> cluster, long bump) {
    return restore(
        standby,
        cluster,
        Optional.of(bump),
        (restorer, options) -> restoreFile(restorer, snapshot, options));
  }

  /** Runs {@code balsactl backup restore} for a cluster of one member, with the default increase of the revision. */
  public CompletableFuture<MemberRestorer.Result> restore(StateSource source, boolean standby) {
    return restore(
        standby,
        List.of(this),
        Optional.empty(),
        (restorer, options) -> restorer.run(source, options));
  }

  /** Replaces the disk by this copy, moves its directories aside, and runs {@code balsactl snapshot restore DIR} on them. */
  public CompletableFuture<MemberRestorer.Result> restore(
      MemoryDisk copy, List<SimMember> cluster) {
    Path source = Path.of("/source");
    MemoryDisk moved = new MemoryDisk();
    for (Path file : copy.files()) {
      if (!file.startsWith(source)) {
        Path target = Path.of(source + file.toString());
        moved.createDirectories(target.resolveSibling(""));
        try {
          moved.replace(target, copy.content(file));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    disk.restore(moved);
    StateSource state =
        new StoppedMemberState(
            disk.files(),
            Path.of(source + DATA_DIR.toString()),
            Optional.of(source.resolve("wal")).filter(moved::exists));
    return restore(
        false, cluster, Optional.of(0L), (restorer, options) -> restorer.run(state, options));
  }

  private CompletableFuture<MemberRestorer.Result> restore(
      boolean standby, List<SimMember> cluster, Optional<Long> bump, Restore restore) {
    logDir = FILES_DIR.resolve("log");
    return run((restorer, _) -> restore.run(restorer, options(cluster, standby, bump)));
  }

  /** Returns the default options of a restore that keeps this machine's directories. */
  public MemberRestorer.Options options(List<SimMember> cluster) {
    return options(cluster, false, Optional.empty());
  }

  private MemberRestorer.Options options(
      List<SimMember> cluster, boolean standby, Optional<Long> bump) {
    return new MemberRestorer.Options(
        name,
        SimMembers.peerUrls(cluster),
        InitialCluster.DEFAULT_TOKEN,
        peerUrl(),
        Optional.of(DATA_DIR),
        walDir(),
        standby,
        bump,
        Optional.empty(),
        false,
        (bytes, total) -> {});
  }

  public Optional<Path> walDir() {
    return Optional.ofNullable(logDir.getParent()).filter(dir -> !dir.equals(FILES_DIR));
  }

  /** What {@code balsactl} does on a machine. */
  public interface Tool<T> {
    T run(MemberRestorer restorer, Disk disk) throws IOException;
  }

  /** Runs a command in a process of its own. The result fails with its exception, or is cancelled if it is killed. */
  public <T> CompletableFuture<T> run(Tool<T> command) {
    SimProcess tool = machines.world.newProcess(name);
    SimEnvironment environment = new SimEnvironment(this, tool);
    CompletableFuture<T> result =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return command.run(
                    new MemberRestorer(environment, environment.tuning()), environment.disk());
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            },
            tool::spawn);
    tool.onCrash(() -> result.cancel(false));
    return result.whenCompleteAsync(
        (done, failure) -> tool.crash(), exit -> machines.world.after(0, exit));
  }

  private interface Restore {
    MemberRestorer.Result run(MemberRestorer restorer, MemberRestorer.Options options)
        throws IOException;
  }

  /** The tool reads the snapshot from a real file. */
  private static MemberRestorer.Result restoreFile(
      MemberRestorer restorer, byte[] snapshot, MemberRestorer.Options options) throws IOException {
    Path file = Files.createTempFile("balsa-simulator", ".db");
    try {
      return restorer.run(Files.write(file, snapshot), options);
    } finally {
      Files.delete(file);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
