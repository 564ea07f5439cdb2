package io.balsa.kv.server;

import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.directory.FileTrees;
import io.balsa.kv.server.directory.FormerMember;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.kv.snapshot.StateSource;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.replication.Progress;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.SnapshotStore;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The latest state that a data directory yields: its stored state, plus the readable entries of its log. The directory may be damaged,
 * or a copy that was made while its member ran. It is never changed. Blocks. Used once.
 */
public final class StoppedMemberState implements StateSource {
  /*
   * Opening a store locks it and repairs the remains of a crash, so all work is done on copies.
   *
   * A state contains only committed entries, so it is valid without its log. The log is applied only if it contains the state's
   * last entry: by Log Matching, its later entries then continue that state.
   */
  private static final GroupId GROUP = GroupId.DEFAULT;

  /** The size of the log entries that are replayed in one batch. It bounds the memory of their responses. */
  private static final long BATCH_BYTES = 64 << 10;

  private final Disk disk;
  private final Path dataDir;
  private final Optional<Path> walDir;
  private final BiConsumer<TimelineRow, EntryId> endCheck;
  private final List<String> problems = new ArrayList<>();
  private Membership membership = Membership.NONE;
  private Optional<StandbyPosition> standby = Optional.empty();
  private long timeMillis;
  private long unconfirmedEntries;
  private @Nullable AppliedStateRow applied;

  /**
   * The end of the recovered data.
   *
   * @param timeMillis the time of the last entry; 0 if the log doesn't tell
   * @param unconfirmedEntries the number of applied entries that the member didn't know to be committed
   * @param problems the reasons why the member may have had other or later data; empty if its files are intact
   */
  public record Recovered(
      long revision,
      EntryId last,
      long timeMillis,
      long unconfirmedEntries,
      List<String> problems) {}

  /** @param walDir the member's {@code --wal-dir}; empty for that of its last start */
  public StoppedMemberState(Disk disk, Path dataDir, Optional<Path> walDir) {
    this(disk, dataDir, walDir, (timeline, last) -> {});
  }

  /** @param endCheck receives the timeline and the last entry of the recovered state, and throws to refuse it */
  public StoppedMemberState(
      Disk disk, Path dataDir, Optional<Path> walDir, BiConsumer<TimelineRow, EntryId> endCheck) {
    this.disk = disk;
    this.dataDir = dataDir;
    this.walDir = walDir;
    this.endCheck = endCheck;
  }

  /** @throws StartupException if the member is running, or its state is missing or damaged */
  @Override
  public <T> T createState(
      RaftRuntime runtime, Path directory, KvStateConfig config, Progress progress, Supplier<T> use)
      throws IOException {
    recoverInto(directory, config);
    return use.get();
  }

  /** Creates the state directory. Keeps temporary files next to it. */
  void recoverInto(Path directory, KvStateConfig config) throws IOException {
    recover(
        directory,
        config,
        state -> {
          var _ = state.hashOfRows(); // verifies the checksums of all rows
          state.flush();
        });
  }

  /** Returns the highest revision that the directory knows. Leaves an unverified state in {@code scratch}, for the caller to delete. */
  long readHighestRevision(Path scratch, KvStateConfig config) throws IOException {
    recover(scratch.resolve("state"), config, _ -> {});
    return Math.max(applied().revision(), highestRevision());
  }

  private void recover(Path directory, KvStateConfig config, Consumer<KvStateMachine> last)
      throws IOException {
    requireMember(disk, dataDir);
    Path scratch = directory.resolveSibling("source");
    try (var _ = DataDirectory.lockForReading(dataDir)) {
      addRecordedDamage();
      Optional<Path> log = findLog();
      rejectNewerEtcdFiles(log);
      copy(DataDirectory.filesIn(dataDir).resolve("state"), directory);
      try (KvStateMachine state = KvStateMachine.open(directory, config)) {
        Optional<SnapshotMeta> received =
            installReceivedSnapshot(state, scratch.resolve("snapshots"));
        if (log.isPresent()) {
          applyLog(state, received, log.get(), scratch.resolve("log"));
        }
        if (state.lastApplied().index() == 0) {
          problems.add(0, "its state is empty");
          throw new DataCorruptionException(String.join("; ", problems));
        }
        endCheck.accept(state.timeline(), state.lastApplied());
        last.accept(state);
        applied = state.applied();
        standby = state.standby();
      }
    } catch (DataCorruptionException e) {
      throw new StartupException(
          "%s has no readable state: %s. Nothing was changed. Use another member's directory, another copy, a snapshot or the archive"
              .formatted(
                  dataDir,
                  describe(
                      e.getMessage(), directory, DataDirectory.filesIn(dataDir).resolve("state"))),
          e);
    } finally {
      disk.deleteAll(scratch);
    }
  }

  /** Fails unless the directory has files of a member that this build can read. */
  static void requireMember(Disk disk, Path dataDir) throws IOException {
    DataDirectory.requireSupportedFormat(disk, dataDir);
    if (!DataDirectory.hasIdentity(disk, dataDir)
        && !disk.isDirectory(DataDirectory.filesIn(dataDir).resolve("state"))) {
      throw new StartupException(
          dataDir
              + " contains no member of Balsa. Name the directory that contains member/balsa, or, for a member of etcd, restore its file member/snap/db");
    }
  }

  /** Reports the damage that the member itself has recorded. Even intact files can hold a state that differs from the majority's. */
  private void addRecordedDamage() {
    DirectoryRepair repair = new DirectoryRepair(disk, DataDirectory.filesIn(dataDir));
    try {
      if (repair.state() != DirectoryRepair.State.USABLE) {
        problems.add("the member has found its data damaged: " + firstSentence(repair.damage()));
      }
    } catch (IOException e) {
      problems.add(firstSentence(e.getMessage()));
    }
  }

  private Optional<Path> findLog() throws IOException {
    try {
      return Optional.of(DataDirectory.requireLog(disk, dataDir, walDir));
    } catch (StartupException e) {
      problems.add(
          firstSentence(e.getMessage())
              + ". If the log is elsewhere, restore again with --source-wal-dir");
      return Optional.empty();
    }
  }

  private void rejectNewerEtcdFiles(Optional<Path> log) {
    Optional<Path> separateWalDir =
        log.map(dir -> dir.resolveSibling(""))
            .filter(dir -> !dir.equals(DataDirectory.filesIn(dataDir)));
    if (new EtcdFiles(disk, dataDir, separateWalDir).areNewer()) {
      throw new StartupException(
          "etcd has run on "
              + dataDir
              + " since Balsa. Start and stop Balsa, which converts etcd's data again, and repeat the command");
    }
  }

  /** A restore in place shares RocksDB's immutable files with the former data, so that it needs little room. */
  private void copy(Path from, Path to) throws IOException {
    boolean isInPlace = to.startsWith(Replacement.homeOf(dataDir));
    FileTrees.copy(
        disk, from, to, name -> isInPlace && (name.endsWith(".sst") || name.endsWith(".blob")));
  }

  /** Returns the snapshot that the member has received, if the state now ends with it. */
  private Optional<SnapshotMeta> installReceivedSnapshot(KvStateMachine state, Path copy)
      throws IOException {
    Path original = DataDirectory.filesIn(dataDir).resolve("snapshots");
    copy(original, copy);
    try (SnapshotStore snapshots = FileSnapshotStore.on(disk, copy)) {
      Optional<SnapshotMeta> received = snapshots.latest(GROUP);
      if (received.isPresent() && received.get().index() > state.lastApplied().index()) {
        try (InputStream in = snapshots.open(GROUP, received.get())) {
          state.restore(received.get(), new DataInputStream(new BufferedInputStream(in)));
        }
      }
      return received.filter(meta -> meta.last().equals(state.lastApplied()));
    } catch (IOException | StorageException e) {
      if (DataCorruptionException.findIn(e).isEmpty()) {
        throw e;
      }
      problems.add(describe(e.getMessage(), copy, original));
      return Optional.empty();
    }
  }

  private void applyLog(
      KvStateMachine state, Optional<SnapshotMeta> received, Path original, Path copy)
      throws IOException {
    copy(original, copy);
    FileLogAudit audit;
    try {
      audit = FileLogAudit.open(disk, copy);
    } catch (StorageException e) {
      problems.add(describe(e.getMessage(), copy, original));
      return;
    }
    try (audit) {
      audit.findings().stream()
          .filter(FileLogAudit.Finding::isCorruption)
          .forEach(finding -> problems.add(describe(finding.description(), copy, original)));
      RestoredState log = audit.groups().get(GROUP);
      if (log != null && contains(audit, log, state.lastApplied())) {
        replay(audit, log, state);
      } else if (received.isPresent()
          && log != null
          && log.base().index() < received.get().index()) {
        // Use the snapshot's membership and time: the member stopped before it could reset its log
        // to the snapshot.
        membership = received.get().membership().membership();
        timeMillis = received.get().timeMillis();
      } else {
        problems.add(
            "the log wasn't used, because its readable part lacks the state's last entry "
                + state.lastApplied());
      }
    }
  }

  private static boolean contains(FileLogAudit audit, RestoredState log, EntryId id) {
    return log.base().last().equals(id)
        || entry(audit, id.index()).filter(it -> it.id().equals(id)).isPresent();
  }

  private static Optional<Entry> entry(FileLogAudit audit, long index) {
    return audit.read(GROUP, index, index + 1, 1).stream().findFirst();
  }

  private void replay(FileLogAudit audit, RestoredState log, KvStateMachine state) {
    EntryId hint = log.hardState().commitHint();
    long committed =
        Math.max(state.lastApplied().index(), contains(audit, log, hint) ? hint.index() : 0);
    while (state.lastApplied().index() < log.lastIndex()) {
      List<Entry> entries =
          audit.read(GROUP, state.lastApplied().index() + 1, log.lastIndex() + 1, BATCH_BYTES);
      var _ =
          state.applyAll(
              entries.stream().filter(entry -> entry.kind() == Entry.Kind.COMMAND).toList(),
              entries.get(entries.size() - 1).id());
    }
    unconfirmedEntries = log.lastIndex() - committed;
    membership = log.membershipAt(log.lastIndex()).membership();
    timeMillis =
        entry(audit, log.lastIndex()).map(Entry::timeMillis).orElse(log.base().timeMillis());
  }

  /** Rewrites an error message about a temporary copy so that it names the original's path. */
  private static String describe(@Nullable String error, Path copy, Path original) {
    return firstSentence(error).replace(copy.toString(), original.toString());
  }

  /** Drops the advice from an error, because it is meant for a member that starts. */
  private static String firstSentence(@Nullable String error) {
    return String.valueOf(error).split("\\. (?=[A-Z])", 2)[0];
  }

  private AppliedStateRow applied() {
    return Objects.requireNonNull(applied, "the state wasn't created");
  }

  /** Returns how far {@link #createState} could recover the data, and the problems that it found. */
  public Recovered recovered() {
    return new Recovered(
        applied().revision(),
        applied().applied(),
        timeMillis,
        unconfirmedEntries,
        List.copyOf(problems));
  }

  /** Returns the members at the last entry; possibly none if there are problems. */
  Membership membership() {
    return membership;
  }

  @Override
  public String hash() {
    return applied().applied() + "/" + applied().hash();
  }

  @Override
  public DataOrigin origin() throws IOException {
    DataOrigin recorded =
        FormerMember.find(disk, dataDir)
            .map(member -> member.identity().origin().data())
            .orElse(DataOrigin.OWN);
    try {
      return recorded.ofCopyFrom(
          new DirectoryRepair(disk, DataDirectory.filesIn(dataDir)).cluster());
    } catch (IOException damaged) {
      return recorded.ofCopyFrom(0);
    }
  }

  @Override
  public long highestRevision() {
    return standby
        .map(row ->
            PendingHistory.of(row)
                .map(PendingHistory::highestRevision)
                .orElse(applied().revision() + row.getSafeBump()))
        .orElse(0L);
  }

  @Override
  public long writtenMillis() {
    return timeMillis;
  }

  boolean isIn(Path directory) {
    return dataDir.toAbsolutePath().normalize().equals(directory.toAbsolutePath().normalize());
  }

  /** Whether the member belongs to a standby cluster. */
  boolean isStandby() {
    return standby.filter(row -> PendingHistory.of(row).isEmpty()).isPresent();
  }

  @Override
  public List<Alarm> alarms() {
    return List.of();
  }
}
