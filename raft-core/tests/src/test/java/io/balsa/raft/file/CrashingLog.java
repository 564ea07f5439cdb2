package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.testkit.contract.LogModel;
import io.balsa.raft.testkit.contract.RandomBatches;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;

/** A random log of three groups that is crashed at random points. Used by one thread. */
final class CrashingLog {
  /** The kind of crash. */
  enum Crash {
    POWER,
    PROCESS,
    /** A flush fails and the process exits, but the machine keeps running. */
    FLUSH,
    /** Power fails during the recovery from another crash. */
    POWER_IN_RECOVERY
  }

  private static final Path DIRECTORY = Path.of("/data/member/log");
  private static final int GROUPS = 3;
  private static final int STEPS = 120;

  private final SplittableRandom random;
  private final RandomBatches steps;
  private final RandomBatches later;

  /** The size of a segment: one or several pages. With several, old records of a reused file may follow the last one written. */
  private final long segmentBytes;

  private final MemoryDisk disk = new MemoryDisk();
  private final Map<Crash, Integer> states = new EnumMap<>(Crash.class);

  /** The acknowledged state of each group. */
  private final List<LogModel> acknowledged = new ArrayList<>();

  /** The batches being written. */
  private List<PersistBatch> pending = List.of();

  private final boolean isSkewed;
  private int changes;
  private String where = "";

  CrashingLog(long seed) {
    isSkewed = seed % 2 == 0;
    random = new SplittableRandom(seed);
    steps = new RandomBatches(random.nextLong());
    later = new RandomBatches(random.nextLong());
    segmentBytes = (4 << 10) * random.nextInt(1, 4);
    for (int g = 0; g < GROUPS; g++) {
      acknowledged.add(new LogModel());
    }
  }

  /** The number of crashes of each kind. */
  Map<Crash, Integer> states() {
    return states;
  }

  String where() {
    return where;
  }

  void run() {
    disk.beforeEachChange(this::maybeCrash);
    FileLogStore store = open(disk);
    openAll(store, acknowledged);
    for (int step = 0; step < STEPS; step++) {
      switch (steps.nextInt(25)) {
        case 0 -> {
          store.close();
          store = open(disk);
          openAll(store, acknowledged);
        }
        case 1, 2, 3 -> compact(store, steps, acknowledged);
        default -> persist(store, steps);
      }
    }
    failFlush(store);
  }

  private FileLogStore open(MemoryDisk on) {
    return FileLogStore.on(on, DIRECTORY, segmentBytes);
  }

  private static void openAll(FileLogStore store, List<LogModel> logs) {
    for (int g = 0; g < GROUPS; g++) {
      LogModel log = logs.get(g);
      RestoredState found = store.open(GroupId.of(g));
      log.adopt(found);
      assertThat(found).isEqualTo(log.expected());
    }
  }

  private void persist(FileLogStore store, RandomBatches drawn) {
    pending = draw(drawn, acknowledged);
    store.persist(pending);
    pending.forEach(batch -> acknowledged.get((int) batch.group().value()).persist(batch));
    pending = List.of();
  }

  /** In a skewed log, all groups but one are nearly idle, so that the cleaner relocates their entries. */
  private int drawGroup(RandomBatches drawn) {
    return isSkewed && drawn.nextInt(12) > 0 ? 0 : drawn.nextInt(GROUPS);
  }

  private List<PersistBatch> draw(RandomBatches drawn, List<LogModel> logs) {
    List<LogModel> ahead = copies(logs);
    List<PersistBatch> batches = new ArrayList<>();
    for (int i = 0; i <= drawn.nextInt(4); i++) {
      int g = drawGroup(drawn);
      PersistBatch batch = drawn.batch(GroupId.of(g), ahead.get(g));
      ahead.get(g).persist(batch);
      batches.add(batch);
    }
    return batches;
  }

  private void compact(FileLogStore store, RandomBatches drawn, List<LogModel> logs) {
    int g = drawGroup(drawn);
    LogModel log = logs.get(g);
    SnapshotMeta base = log.baseAt(drawn.between(log.base().index(), log.lastIndex()));
    log.compact(base); // a crash may or may not undo the compaction, which the model allows
    store.compact(GroupId.of(g), base);
  }

  // ---- Crashing

  private void maybeCrash() {
    changes++;
    if (random.nextInt(6) == 0) {
      where = "before change " + changes + ", power fails";
      count(Crash.POWER);
      recoverAndContinue(disk.losePower(random), 0);
    } else if (random.nextInt(40) == 0) {
      where = "before change " + changes + ", the process is killed";
      count(Crash.PROCESS);
      recoverAndContinue(disk.killProcess(), 0);
    }
  }

  private void count(Crash crash) {
    states.merge(crash, 1, Integer::sum);
  }

  /** Makes a flush fail. The page cache then still shows writes that never reached the disk. */
  private void failFlush(FileLogStore store) {
    int after = random.nextInt(4);
    int[] forces = {0};
    disk.failForces(() -> forces[0]++ >= after);
    try {
      while (true) {
        persist(store, steps);
        compact(store, steps, acknowledged);
      }
    } catch (StorageException failed) {
      assertThat(failed).hasMessageContaining("Input/output error");
    }
    where = "flush " + after + " after change " + changes + " failed";
    count(Crash.FLUSH);
    recoverAndContinue(disk.killProcess(), 0);
  }

  /** Recovers from a crash, writes more, loses power again, and checks the result. */
  private void recoverAndContinue(MemoryDisk crashed, int depth) {
    List<LogModel> logs = recover(crashed, depth);
    if (logs.isEmpty()) {
      return; // power failed again during the recovery
    }
    crashed.beforeEachChange(() -> {});
    List<LogModel> found = copies(logs);
    try (FileLogStore store = open(crashed)) {
      openAll(store, found);
      compact(store, later, found);
      List<PersistBatch> more = draw(later, found);
      store.persist(more);
      more.forEach(batch -> found.get((int) batch.group().value()).persist(batch));
      MemoryDisk again = crashed.losePower(random);
      try (FileLogStore reopened = open(again)) {
        openAll(reopened, found);
        for (int g = 0; g < GROUPS; g++) {
          assertThat(entries(reopened, g, found.get(g).base().index()))
              .isEqualTo(entries(found.get(g)));
        }
      }
    }
  }

  /** Returns the recovered state by group, or an empty list if power failed again and that crash was checked. */
  private List<LogModel> recover(MemoryDisk crashed, int depth) {
    int[] left = {depth < 2 && random.nextInt(3) == 0 ? 1 + random.nextInt(12) : Integer.MAX_VALUE};
    AtomicReference<MemoryDisk> platter = new AtomicReference<>();
    crashed.beforeEachChange(() -> {
      if (--left[0] == 0) {
        platter.set(crashed.losePower(random));
      }
      if (left[0] <= 0) {
        throw new IllegalStateException("power failed");
      }
    });
    List<RestoredState> found = new ArrayList<>();
    List<List<Entry>> entries = new ArrayList<>();
    try (FileLogStore store = open(crashed)) {
      for (int g = 0; g < GROUPS; g++) {
        found.add(store.open(GroupId.of(g)));
        entries.add(entries(store, g, found.get(g).base().index()));
      }
    } catch (RuntimeException e) {
      if (platter.get() == null) {
        throw e;
      }
    }
    if (platter.get() == null) {
      return matching(found, entries);
    }
    count(Crash.POWER_IN_RECOVERY);
    where += ", and power fails again during recovery";
    recoverAndContinue(platter.get(), depth + 1);
    return List.of();
  }

  private static List<Entry> entries(FileLogStore store, int group, long base) {
    return store.read(GroupId.of(group), base + 1, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  private static List<Entry> entries(LogModel log) {
    return log.read(log.base().index() + 1, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  /** Returns the recovered state, which must be the acknowledged state plus a prefix of the pending batches. */
  private List<LogModel> matching(List<RestoredState> found, List<List<Entry>> entries) {
    List<LogModel> logs = copies(acknowledged);
    String differences = "";
    for (int batches = 0; ; batches++) {
      List<LogModel> candidates = copies(logs);
      Optional<String> difference = difference(candidates, found, entries);
      if (difference.isEmpty()) {
        return candidates;
      }
      differences +=
          "\nnot with "
              + batches
              + " of "
              + pending.size()
              + " pending batches: "
              + difference.get();
      if (batches == pending.size()) {
        throw new AssertionError(differences);
      }
      PersistBatch next = pending.get(batches);
      logs.get((int) next.group().value()).persist(next);
    }
  }

  private static Optional<String> difference(
      List<LogModel> candidates, List<RestoredState> found, List<List<Entry>> entries) {
    for (int g = 0; g < GROUPS; g++) {
      LogModel log = candidates.get(g);
      try {
        log.adopt(found.get(g));
      } catch (AssertionError e) {
        return Optional.of("g" + g + ": " + e.getMessage());
      }
      if (!found.get(g).equals(log.expected())) {
        return Optional.of("g" + g + ": " + found.get(g) + ", expected " + log.expected());
      }
      if (!entries.get(g).equals(entries(log))) {
        return Optional.of("g" + g + ": entries differ");
      }
    }
    return Optional.empty();
  }

  private static List<LogModel> copies(List<LogModel> logs) {
    return new ArrayList<>(logs.stream().map(LogModel::copy).toList());
  }
}
