package io.balsa.kv.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.etcd.EtcdSchema.RevisionKey;
import io.balsa.kv.etcd.bbolt.BboltBucket;
import io.balsa.kv.etcd.bbolt.BboltEntry;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.etcd.Lease;
import io.balsa.kv.state.history.EtcdKeyValue;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.AlarmTable;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.RemovedHistoryRow;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Presents a state as the buckets of etcd's database. etcd 3.4 to 3.7 can restore a cluster from them. Reads the history
 * and the leases row by row. The caller keeps the state's snapshot open.
 */
public final class EtcdExport {
  /**
   * The storage version with which both etcd 3.6 and 3.7 start. Earlier versions ignore it. For the same reason, there
   * is no cluster version: etcd refuses to start with that of a newer release, and otherwise determines it again.
   */
  private static final String STORAGE_VERSION = "3.6.0";

  private static final long FIRST_REVISION = 1;

  private static final Comparator<BboltEntry> BY_KEY =
      Comparator.comparing(BboltEntry::key, Arrays::compareUnsigned);

  private final PublishedState state;

  private EtcdExport(PublishedState state) {
    this.state = state;
  }

  /** Returns the buckets in ascending order of their names. */
  public static List<BboltBucket> buckets(
      PublishedState state, List<Member> members, DataOrigin origin) {
    EtcdExport export = new EtcdExport(state);
    return List.of(
        export.alarms(),
        export.auth(),
        export.roles(),
        export.users(),
        BboltBucket.of(EtcdSchema.CLUSTER, List.of()),
        export.history(),
        export.leases(),
        members(members),
        BboltBucket.of(EtcdSchema.MEMBERS_REMOVED, List.of()),
        export.meta(origin));
  }

  private BboltBucket alarms() {
    return sorted(
        EtcdSchema.ALARM,
        AlarmTable.all(state.snapshot()).active().stream()
            .filter(Alarm::isSupported)
            .map(alarm -> entry(alarm.toMember().toByteArray(), new byte[0]))
            .toList());
  }

  private BboltBucket auth() {
    List<BboltEntry> entries = new ArrayList<>();
    if (state.auth().enabled()) {
      entries.add(entry(EtcdSchema.AUTH_ENABLED, new byte[] {1}));
    }
    entries.add(entry(EtcdSchema.AUTH_REVISION, bytes(state.auth().revision())));
    return sorted(EtcdSchema.AUTH, entries);
  }

  private BboltBucket roles() {
    return sorted(
        EtcdSchema.AUTH_ROLES,
        state.auth().roles().values().stream()
            .map(role -> entry(role.getName().toByteArray(), role.toByteArray()))
            .toList());
  }

  private BboltBucket users() {
    return sorted(
        EtcdSchema.AUTH_USERS,
        state.auth().users().values().stream()
            .map(row -> row.getUser())
            .map(user -> entry(user.getName().toByteArray(), user.toByteArray()))
            .toList());
  }

  private BboltBucket history() {
    Span events = Tables.log(0, 0, Long.MAX_VALUE - 1);
    BboltEntry marker = revisionMarker(events);
    return new BboltBucket(
        EtcdSchema.KEY, () -> new TableEntries(open(events), EtcdExport::event, marker));
  }

  /**
   * etcd takes its current revision from the last event or the last compaction. If a restore has raised the revision
   * without a compaction, neither has the current revision. This method then returns an event without a key at the
   * current revision, like the one that etcdutl writes when it raises the revision.
   */
  private @Nullable BboltEntry revisionMarker(Span events) {
    long revision = state.state().revision();
    long known = Math.max(FIRST_REVISION, state.state().compacted());
    try (StoreCursor last =
        state.snapshot().cursor(events.fromKey(), events.toKey(), Direction.DOWN)) {
      if (last.next()) {
        known = Math.max(known, Tables.logRevision(last.key()));
      }
    }
    return known >= revision ? null : entry(revision(revision), new byte[0]);
  }

  private static BboltEntry event(StoreCursor row) {
    HistoryPosition position = Tables.logPosition(row.key());
    EventRow event = EventRow.decode(row.value());
    byte[] key = new RevisionKey(position.revision(), position.sub(), event.isDelete()).encode();
    return new BboltEntry(key, new EventValue(position.revision(), event));
  }

  /** Encodes an event directly into the file, because all values together are as large as the file. */
  private record EventValue(long revision, EventRow event) implements BboltEntry.Value {
    @Override
    public int bytes() {
      return EtcdKeyValue.bytes(revision, event);
    }

    @Override
    public void writeTo(ByteBuffer target) {
      CodedOutputStream out = CodedOutputStream.newInstance(target);
      try {
        EtcdKeyValue.write(revision, event, out);
        out.flush();
      } catch (IOException e) {
        throw new UncheckedIOException("an event is larger than computed", e);
      }
    }
  }

  private BboltBucket leases() {
    Span leases = Tables.allLeases();
    return new BboltBucket(
        EtcdSchema.LEASE, () -> new TableEntries(open(leases), EtcdExport::lease, null));
  }

  /**
   * Converts a lease to etcd's format. Omits the remaining TTL: unless its checkpoints are enabled, etcd would also use that TTL
   * for all later renewals.
   */
  private static BboltEntry lease(StoreCursor row) {
    LeaseRecord lease = LeaseTable.decode(row);
    return entry(
        bytes(lease.id()),
        Lease.newBuilder()
            .setID(lease.id())
            .setTTL(lease.grantedTtlSeconds())
            .build()
            .toByteArray());
  }

  private static BboltBucket members(List<Member> members) {
    return sorted(
        EtcdSchema.MEMBERS,
        members.stream()
            .map(member ->
                entry(
                    Long.toHexString(member.getID()),
                    EtcdSchema.json(member).toString().getBytes(UTF_8)))
            .toList());
  }

  private BboltBucket meta(DataOrigin origin) {
    List<BboltEntry> entries = new ArrayList<>();
    entries.add(entry(EtcdSchema.CONSISTENT_INDEX, bytes(state.state().applied().index())));
    entries.add(entry(EtcdSchema.TERM, bytes(state.state().applied().term())));
    entries.add(entry(EtcdSchema.STORAGE_VERSION, EtcdSchema.bytes(STORAGE_VERSION)));
    // If the removal of compacted history is still in progress, etcd continues it after the
    // restore.
    long compacted = state.state().compacted();
    long removed = Math.min(compacted, RemovedHistoryRow.load(state.snapshot()).before());
    if (compacted > AppliedStateRow.NEVER_COMPACTED) {
      entries.add(entry(EtcdSchema.SCHEDULED_COMPACTION, revision(compacted)));
    }
    if (removed > AppliedStateRow.NEVER_COMPACTED) {
      entries.add(entry(EtcdSchema.FINISHED_COMPACTION, revision(removed)));
    }
    TimelineTable.ended(state.snapshot(), state.state().applied().index())
        .ifPresent(row -> entries.add(entry(EtcdSchema.TIMELINE, row)));
    Optional.ofNullable(state.snapshot().get(Tables.LIMITS))
        .ifPresent(row -> entries.add(entry(EtcdSchema.LIMITS, row)));
    if (state.state().version() > StoreVersion.FIRST) {
      entries.add(entry(EtcdSchema.STORE_VERSION, bytes(state.state().version())));
    }
    if (!origin.equals(DataOrigin.UNDATED)) {
      entries.add(entry(EtcdSchema.DATA_ORIGIN, bytes(origin.raftCluster())));
    }
    return sorted(EtcdSchema.META, entries);
  }

  private static byte[] revision(long revision) {
    return new RevisionKey(revision, 0, false).encode();
  }

  private static byte[] bytes(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }

  private static BboltEntry entry(String key, byte[] value) {
    return entry(EtcdSchema.bytes(key), value);
  }

  private static BboltEntry entry(byte[] key, byte[] value) {
    return BboltEntry.of(key, value);
  }

  private static BboltBucket sorted(String name, List<BboltEntry> entries) {
    return BboltBucket.of(name, entries.stream().sorted(BY_KEY).toList());
  }

  private StoreCursor open(Span rows) {
    return state.snapshot().uncachedCursor(rows.fromKey(), rows.toKey());
  }

  /** Converts the rows of a table, followed by an optional last entry. */
  private static final class TableEntries implements BboltBucket.Entries {
    private final StoreCursor rows;
    private final Function<StoreCursor, BboltEntry> converter;
    private @Nullable BboltEntry last;

    TableEntries(
        StoreCursor rows, Function<StoreCursor, BboltEntry> converter, @Nullable BboltEntry last) {
      this.rows = rows;
      this.converter = converter;
      this.last = last;
    }

    @Override
    public @Nullable BboltEntry next() {
      if (rows.next()) {
        return converter.apply(rows);
      }
      BboltEntry end = last;
      last = null;
      return end;
    }

    @Override
    public void close() {
      rows.close();
    }
  }
}
