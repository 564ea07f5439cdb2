package io.balsa.kv.simulator.member;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import io.balsa.kv.auth.AuthConfig;
import io.balsa.kv.auth.JwtConfig;
import io.balsa.kv.lease.LeaseConfig;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.server.config.Tuning;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.StateLimits;
import io.balsa.kv.state.store.StoreFactory;
import io.balsa.kv.watch.WatchConfig;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * The limits of all members of a run. The seed makes each either tiny or as in production, so that rare paths become
 * frequent. The switch {@code small-limits} turns this off.
 */
final class SeededLimits {
  private static final long KIB = 1 << 10;

  /** The limits whose tiny values make calls wait for further flushes or commits. */
  private static final List<String> PACING =
      List.of(
          "snapshot count",
          "kept entries",
          "append entries",
          "appends in flight",
          "large command",
          "early flushes",
          "archived snapshots",
          "archived log",
          "checkpoints");

  private final long seed;
  private final boolean isEnabled;
  private boolean hasUsualPace;

  SeededLimits(World world) {
    this.seed = world.random("limits").nextLong();
    this.isEnabled = world.isEnabled("small-limits", 0.95);
  }

  /** Returns the usual value of a limit or one of the small ones, as the seed decides. The same name always gets the same choice. */
  long choose(String name, long usual, long... small) {
    int choice = new SplittableRandom(seed + name.hashCode()).nextInt(small.length + 1);
    boolean mayBeSmall = isEnabled && !(hasUsualPace && PACING.contains(name));
    return mayBeSmall && choice < small.length ? small[choice] : usual;
  }

  void keepUsualPace() {
    hasUsualPace = true;
  }

  /**
   * Returns the size of a log segment. Starting a segment takes several flushes, so runs that need production's timing get one
   * that holds their whole log.
   */
  long segmentBytes() {
    return KIB * (hasUsualPace ? 1024 : choose("log segment", 64, 4, 16));
  }

  Duration electionTimeout() {
    return Duration.ofMillis(choose("election", 1000, 500));
  }

  Path logDir() {
    return choose("own disk for the log", 0, 0, 0, 1) == 1
        ? Path.of("/wal/log")
        : SimMember.FILES_DIR.resolve("log");
  }

  List<String> flags() {
    return List.of(
        "--election-timeout=" + electionTimeout().toMillis(),
        "--bcrypt-cost=4",
        "--balsa-memory=" + (choose("memory", 64, 32) << 20),
        "--snapshot-count=" + choose("snapshot count", 10_000, 5, 20, 60),
        "--snapshot-catchup-entries=" + choose("kept entries", 5_000, 0, 3, 30),
        "--compaction-batch-limit=" + choose("compaction batch", 1000, 2, 10),
        "--compaction-sleep-interval=" + choose("compaction pause", 10, 1, 30) + "ms",
        "--compact-hash-check-time=" + choose("comparison pause", 10, 1, 2) + "s");
  }

  /** @param process a number that varies the limits in which members and their restarts may differ */
  Tuning tuning(StoreFactory stores, Function<String, ObjectStore> buckets, int process) {
    return new Tuning() {
      @Override
      public RaftConfig.Builder raft(RaftConfig.Builder config) {
        return tuneRaft(config);
      }

      @Override
      public KvStateConfig state(KvStateConfig config) {
        return tuneState(config, stores, process);
      }

      @Override
      public RequestRouter.Limits requests(RequestRouter.Limits limits) {
        return limits.withLargeBytes((int) choose("large command", limits.largeBytes(), 1, 16));
      }

      @Override
      public WatchConfig watch(WatchConfig config) {
        return tuneWatch(config);
      }

      @Override
      public ClientMemory clients(ClientMemory memory) {
        return tuneClients(memory);
      }

      @Override
      public LeaseConfig leases(LeaseConfig config) {
        return tuneLeases(config);
      }

      @Override
      public ObjectStore objectStore(String url, ObjectStore store) {
        return buckets.apply(url);
      }

      @Override
      public ArchiverConfig archiver(ArchiverConfig usual) {
        return tuneArchiver(usual);
      }

      @Override
      public AuthConfig auth(AuthConfig config) {
        return config.certificateUsers() && choose("jwt", 0, 1) == 1 ? withJwt(config) : config;
      }
    };
  }

  ArchiverConfig tuneArchiver(ArchiverConfig usual) {
    return new ArchiverConfig(
        Duration.ofMillis(choose("uploads", usual.uploadInterval().toMillis(), 50, 100, 300)),
        Duration.ofMillis(
            choose("archived snapshots", usual.snapshotInterval().toMillis(), 500, 2000)),
        choose("archived log", usual.snapshotLogBytes(), KIB),
        usual.retention(),
        (int) choose("upload buffer", usual.bufferBytes(), 16 * KIB));
  }

  /** Lets the seed shrink Raft's batch sizes. The memory budgets stay as the memory plan has set them. */
  private RaftConfig.Builder tuneRaft(RaftConfig.Builder config) {
    RaftConfig usual = config.build();
    if (usual.keepEntries() < RaftConfig.DEFAULT.keepEntries()) {
      // Keep only a few small entries in the log, so that the archive gets gaps under load.
      config.keepBytes(Math.min(usual.keepBytes(), 256));
    }
    // Runs with production's timing use small apply batches, so that an overload is a queue of many
    // batches, as in production, and not one long batch.
    long applyEntries = hasUsualPace ? 3 : choose("apply entries", usual.applyEntriesMax(), 3);
    return config
        .appendEntriesMax((int) choose("append entries", usual.appendEntriesMax(), 4))
        .inflightAppendsMax((int) choose("appends in flight", usual.inflightAppendsMax(), 4))
        .applyEntriesMax((int) applyEntries)
        .snapshotChunkBytes((int) choose("chunk", 32 * KIB, 4 * KIB));
  }

  private KvStateConfig tuneState(KvStateConfig config, StoreFactory stores, int process) {
    StateLimits usual = config.limits();
    return new KvStateConfig(
        config.compaction(),
        config.memtableBytes(),
        config.blockCacheBytes(),
        choose("range cache", config.rangeCacheBytes(), 8 * KIB, 64 * KIB),
        (int) choose("segment keys", config.segmentKeys(), 1, 2, 4),
        new StateLimits(
            choose("apply batch " + process, usual.batchBytes(), 256, KIB, 4 * KIB),
            usual.responseBytes(),
            (int) choose("version slots", usual.versionSlots(), 8, 32),
            choose("value cache", usual.valueCacheBytes(), 0, 64 * KIB),
            (int) choose("state hashes", usual.stateHashes(), 200, 500, 2000)),
        config.openFilesMax(),
        stores);
  }

  /** Enables JWTs with a fixed key. {@code --auth-token} can't be used, because it reads the key from a real file. */
  private static AuthConfig withJwt(AuthConfig usual) {
    byte[] key = new byte[32];
    try {
      JwtConfig jwt =
          new JwtConfig(
              JWSAlgorithm.HS256,
              Optional.of(new MACSigner(key)),
              new MACVerifier(key),
              usual.tokenTtl());
      return new AuthConfig(
          Optional.of(jwt), usual.tokenTtl(), usual.bcryptCost(), usual.certificateUsers());
    } catch (JOSEException e) {
      throw new AssertionError(e);
    }
  }

  private ClientMemory tuneClients(ClientMemory usual) {
    return new ClientMemory(
        new MemoryBudget(choose("responses", usual.responses().bytesMax(), 256 * KIB, 768 * KIB)),
        usual.requests(),
        usual.leases(),
        choose("watches", 0, 1) == 1 ? usual.pool().withWatchBytes(12 * KIB) : usual.pool(),
        usual.rejections());
  }

  private WatchConfig tuneWatch(WatchConfig usual) {
    return new WatchConfig(
        (int) choose("watch rows", usual.historyRowsMax(), 1, 2, 5),
        choose("watch response", usual.responseBytesMax(), 200, KIB),
        choose("watch fragment", usual.fragmentBytes(), 100, KIB),
        choose("watch buffer", usual.streamBufferBytesMax(), 300, 4 * KIB),
        choose("watch queue", usual.liveQueueBytesMax(), 300, 4 * KIB),
        usual.progressInterval());
  }

  private LeaseConfig tuneLeases(LeaseConfig usual) {
    return new LeaseConfig(
        usual.electionTimeout(),
        usual.tick(),
        (int) choose("expiry batch", usual.expiryBatchMax(), 1, 3),
        usual.expiryPause(),
        Duration.ofMillis(choose("checkpoints", usual.checkpointInterval().toMillis(), 300, 900)),
        (int) choose("checkpoint batch", usual.checkpointBatchMax(), 1, 3));
  }
}
