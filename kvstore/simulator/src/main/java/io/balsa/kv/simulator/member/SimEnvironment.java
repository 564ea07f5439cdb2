package io.balsa.kv.simulator.member;

import io.balsa.kv.maintenance.Volume;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.proto.admin.ProcessObservation;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.kv.server.config.Tuning;
import io.balsa.kv.server.directory.FileOwner;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.Prefetcher;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The time, disk and network of one simulated process. */
final class SimEnvironment implements MemberEnvironment, HeapStore.Faults {
  /** Marks a state with a damaged block that no read has found yet. It is copied and deleted with the state. */
  static final Path BAD_BLOCK = SimMember.STATE_DIR.resolve("bad-block");

  private static final int READS_PER_BAD_BLOCK = 30;

  /** The lanes on which a wait for the disk would delay unrelated clients. */
  private static final Set<String> SHARED_LANES = Set.of("watch-hub", "kv-client", "io");

  private final SimMember member;
  private final SimProcess process;
  private final SeededLimits limits;
  private final Disk disk;
  private final long flushPercent;
  private final long missPercent;
  private boolean hasBadBlock;
  private @Nullable LogStore log;

  SimEnvironment(SimMember member, SimProcess process) {
    this.member = member;
    this.process = process;
    this.limits = member.machines.limits;
    this.disk = member.disk().mount(process);
    this.flushPercent = limits.choose("early flushes", 0, 0, 1, 10);
    this.missPercent = limits.choose("cache misses", 0, 10, 70);
  }

  Tuning tuning() {
    return limits.tuning(
        new HeapStore.Factory(disk, this), member.machines::bucket, process.random().nextInt(2));
  }

  Optional<LogStore> openedLog() {
    return Optional.ofNullable(log);
  }

  @Override
  public RaftRuntime runtime(ResourceStack resources) {
    return process;
  }

  @Override
  public int processors() {
    return (int) limits.choose("processors", 8, 1, 2);
  }

  @Override
  public Supplier<ProcessObservation> processProbe(ServerConfig config) {
    return ProcessObservation::getDefaultInstance;
  }

  @Override
  public Disk disk() {
    return disk;
  }

  @Override
  public FileOwner owner(List<Path> paths) {
    return FileOwner.WRITER;
  }

  @Override
  public Volume volume(Path dir) {
    return new Volume() {
      @Override
      public Path directory() {
        return dir;
      }

      @Override
      public long usableBytes() {
        return member.freeBytes();
      }

      @Override
      public long totalBytes() {
        return limits.choose("volume", 1L << 40, 512 << 10, 8 << 20);
      }
    };
  }

  @Override
  public PeerPort peerPort(ServerConfig config) {
    return member.machines.peerPorts.portOf(process, config);
  }

  @Override
  public StatefulSetApi statefulSet(String name) {
    return member.machines.statefulSet.orElseThrow();
  }

  @Override
  public LogStore log(Path dir) {
    log = FileLogStore.on(disk, dir, limits.segmentBytes());
    return log;
  }

  @Override
  public OrderedStore store(Path dir, KvStateConfig config) {
    hasBadBlock = member.disk().files().exists(BAD_BLOCK);
    return config.openStore(dir);
  }

  @Override
  public boolean flushesEarly() {
    return process.random().nextInt(100) < flushPercent;
  }

  @Override
  public boolean missesCache() {
    return process.random().nextInt(100) < missPercent;
  }

  /** Some reads of watchers take so long that writes, compactions and cancellations overtake them. */
  @Override
  public void beforeDiskRead() {
    World world = process.world();
    String lane = world.isChecking() ? "" : process.currentLane().orElse("");
    if (SHARED_LANES.contains(lane)) {
      world.fail(new PropertyViolation("SharedLanes", process + " reads the disk on " + lane));
    } else if (lane.equals("watch-read") && process.random().nextInt(8) == 0) {
      process.awaitQuietly(
          new CompletableFuture<>(), Duration.ofMillis(process.random().nextInt(30)));
    }
  }

  /** Returns a prefetcher whose clock makes reads look slow, because they take no virtual time. */
  @Override
  public Prefetcher prefetcher() {
    return new Prefetcher() {
      private long nanos;

      @Override
      public long nanoTime() {
        nanos += missPercent * World.MILLI;
        return nanos;
      }

      @Override
      public void load(List<byte[]> keys) {}
    };
  }

  /** Decides whether a read hits the damaged block. Only the member's own reads can, not those of oracles. */
  @Override
  public boolean readsDamage() {
    return hasBadBlock
        && !process.world().isChecking()
        && World.currentProcess().equals(Optional.of(process))
        && process.random().nextInt(READS_PER_BAD_BLOCK) == 0
        && member.disk().files().exists(BAD_BLOCK);
  }
}
