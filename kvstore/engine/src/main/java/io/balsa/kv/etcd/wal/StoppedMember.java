package io.balsa.kv.etcd.wal;

import com.google.gson.JsonParseException;
import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.etcd.EtcdImport;
import io.balsa.kv.etcd.EtcdSchema;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.RestoredClusterId;
import io.balsa.kv.proto.etcd.WalEntry;
import io.balsa.kv.proto.etcd.WalRequest;
import io.balsa.kv.snapshot.StateSource.Progress;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.StateImporter;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A stopped member of etcd as a node of Balsa at the same Raft position: its database is the state, and the later entries
 * are the log. Never changes etcd's files. Not thread-safe.
 */
public final class StoppedMember implements AutoCloseable {
  /** etcd's default for {@code --max-learners}. */
  private static final int LEARNERS_MAX_BY_DEFAULT = 1;

  private static final long BATCH_BYTES = 1 << 20;

  private final BboltFile file;
  private final EtcdDatabase database;
  private final EtcdWal wal;
  private final EntryId applied;

  /** The membership at {@link #applied}, and after each later entry that changes it. */
  private final TreeMap<Long, Membership> memberships = new TreeMap<>();

  private StoppedMember(BboltFile file, EtcdWal wal) throws IOException {
    this.file = file;
    this.database = new EtcdDatabase(file);
    this.wal = wal;
    EntryId stored = database.readApplied();
    // Fail unless the log has the database's last entry. A follower of etcd can apply an entry
    // before its log contains it, or while the log has an older entry at that index.
    this.applied =
        stored.index() == 0
            ? EntryId.ZERO
            : wal.idAt(stored.index())
                .filter(id -> id.index() <= wal.commit() || id.term() >= stored.term())
                .orElseThrow(() ->
                    new IOException(
                        "etcd's log lacks entry "
                            + stored.index()
                            + ", at which its database ends"));
  }

  /**
   * @param learnersMax the value of {@code --max-learners}
   * @throws IOException also if the files are damaged, don't belong together, or contain keys of API version 2
   */
  public static StoppedMember open(Path snapDir, Path walDir, int learnersMax) throws IOException {
    try {
      return open(snapDir, "db", walDir, learnersMax);
    } catch (JsonParseException | IllegalStateException | IllegalArgumentException e) {
      throw new IOException("etcd's member list is invalid: " + e.getMessage(), e);
    }
  }

  private static StoppedMember open(Path snapDir, String name, Path walDir, int learnersMax)
      throws IOException {
    BboltFile file = BboltFile.open(snapDir.resolve(name));
    try {
      EtcdDatabase database = new EtcdDatabase(file);
      long index = database.readApplied().index();
      SavedMembers saved = SavedMembers.read(database, snapDir, index);
      EtcdWal wal = EtcdWal.open(walDir, saved.index());
      if (wal.snapshotIndex() > index) {
        // etcd has received a database from its leader, and has stopped before renaming it.
        String received = "%016x.snap.db".formatted(wal.snapshotIndex());
        if (received.equals(name) || Files.notExists(snapDir.resolve(received))) {
          throw new IOException("etcd's database is older than the snapshot in its log");
        }
        file.close();
        return open(snapDir, received, walDir, learnersMax);
      }
      StoppedMember member = new StoppedMember(file, wal);
      member.replayMembers(saved, learnersMax);
      return member;
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /** The newest reliable member list that isn't ahead of the database. */
  private record SavedMembers(EtcdMembers list, long index) {
    static SavedMembers read(EtcdDatabase database, Path snapDir, long applied) throws IOException {
      Optional<V2Snapshot> snapshot = V2Snapshot.newest(snapDir, applied);
      long index = snapshot.map(V2Snapshot::index).orElse(0L);
      String version =
          database.readTexts(EtcdSchema.CLUSTER).getOrDefault(EtcdSchema.CLUSTER_VERSION, "3.0.0");
      // From etcd 3.6 on, the database's member list is reliable. Directly after a restore, when
      // both indexes are equal, the version is still that of the old cluster and says nothing.
      if (index < applied && !version.matches("3\\.[0-5]\\..*")) {
        return new SavedMembers(EtcdMembers.of(database), applied);
      }
      return new SavedMembers(
          snapshot.isPresent() ? snapshot.get().readMembers() : new EtcdMembers(), index);
    }
  }

  private void replayMembers(SavedMembers saved, int learnersMax) throws IOException {
    EtcdMembers members = saved.list();
    EtcdMembers inDatabase = EtcdMembers.of(database);
    memberships.put(applied.index(), members.membership());
    wal.read(
        saved.index(),
        entry -> {
          Optional<MemberChange> change = MemberChange.of(entry);
          if (change.isEmpty()) {
            requireNoV2Write(entry);
            return;
          }
          boolean isApplied = entry.getIndex() <= applied.index();
          // The limit of learners may have changed since etcd applied the entry, so let the
          // database show which learners were accepted.
          int limitAtEntry = isApplied ? LEARNERS_MAX_BY_DEFAULT : learnersMax;
          boolean wasAccepted = inDatabase.knows(change.get().id());
          int limit = wasAccepted ? Integer.MAX_VALUE : limitAtEntry;
          if (members.apply(change.get(), limit)
              && (isApplied || entry.getType() == WalEntry.Type.CONF_CHANGE)) {
            memberships.put(Math.max(applied.index(), entry.getIndex()), members.membership());
          }
        });
  }

  private static void requireNoV2Write(WalEntry entry) throws IOException {
    WalRequest request = Payloads.request(entry);
    if (request.hasV2()) {
      EntryTranslator.requireNoData(entry, request.getV2());
    }
  }

  /**
   * Returns etcd's cluster id, or a {@linkplain RestoredClusterId partial} one for a restore that has never had an election. etcd
   * derives the id from the flags, so the cluster before the restore usually had the same one, with a higher term.
   */
  public long clusterId() {
    return isUnusedRestore() ? RestoredClusterId.partial(wal.clusterId()) : wal.clusterId();
  }

  private boolean isUnusedRestore() {
    return wal.term() <= 1 && wal.snapshotIndex() > 0;
  }

  public MemberId id() {
    return new MemberId(wal.memberId());
  }

  /** The newest member list that is known to be committed. */
  public MemberList members() {
    return new MemberList(membershipAt(Math.max(applied.index(), wal.commit())));
  }

  private Membership membershipAt(long index) {
    return memberships.floorEntry(index).getValue();
  }

  public long databaseBytes() {
    return database.bytes();
  }

  /** The number of entries that the database doesn't include. */
  public long unappliedEntries() {
    return wal.lastIndex() - applied.index();
  }

  /** Creates a durable state in a new directory. That of a restore that has never had an election begins a new history. Blocks. */
  public void writeState(Path directory, KvStateConfig config, Progress progress)
      throws IOException {
    try (StateImporter state = StateImporter.create(directory, config)) {
      state.continueAfter(
          applied, database.readAlarms().stream().filter(Alarm::isSupported).toList());
      if (isUnusedRestore()) {
        // The mark is the same on all members that have the partial id.
        state.awaitNewHistory(new PendingHistory(0, 0, false));
      }
      EtcdImport.run(database, state, progress);
    }
  }

  /**
   * Writes the term, the vote and the entries after the state to an empty log. Blocks.
   *
   * @throws WalException if an entry can't be translated
   */
  public void writeLog(LogStore log, long leaseTtlSecondsMin) throws IOException {
    var _ = log.open(GroupId.DEFAULT);
    HardState hardState =
        new HardState(
            wal.term(),
            Optional.of(wal.vote()).filter(id -> id != 0).map(id -> new MemberId(id).toNodeId()),
            EntryId.ZERO,
            wal.idAt(wal.commit()).orElse(EntryId.ZERO));
    SnapshotMeta base =
        new SnapshotMeta(applied, new MembershipEntry(EntryId.ZERO, membershipAt(applied.index())));
    log.persist(
        List.of(
            new PersistBatch(
                GroupId.DEFAULT, 1, Optional.of(hardState), Optional.of(base), List.of())));
    EntryTranslator translator = new EntryTranslator(database, clusterId(), leaseTtlSecondsMin);
    Appender appender = new Appender(log, wal.lastIndex());
    wal.read(
        applied.index(),
        entry -> {
          Entry translated = translator.translate(entry);
          Membership changed = memberships.get(entry.getIndex());
          appender.add(changed == null ? translated : Entry.membership(translated.id(), changed));
        });
  }

  /** Writes entries in batches of bounded size. */
  private static final class Appender {
    private final LogStore log;
    private final long lastIndex;
    private final List<Entry> entries = new ArrayList<>();
    private long bytes;
    private long persistId = 1;

    Appender(LogStore log, long lastIndex) {
      this.log = log;
      this.lastIndex = lastIndex;
    }

    void add(Entry entry) {
      entries.add(entry);
      bytes += entry.sizeBytes();
      if (bytes >= BATCH_BYTES || entry.index() == lastIndex) {
        log.persist(
            List.of(
                new PersistBatch(
                    GroupId.DEFAULT, ++persistId, Optional.empty(), Optional.empty(), entries)));
        entries.clear();
        bytes = 0;
      }
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
