package io.balsa.kv.etcd;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.kv.etcd.EtcdSchema.RevisionKey;
import io.balsa.kv.etcd.bbolt.BboltCursor;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.Role;
import io.balsa.kv.proto.User;
import io.balsa.kv.proto.command.AuthSettings;
import io.balsa.kv.proto.command.UserRow;
import io.balsa.kv.proto.etcd.Lease;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The content of etcd's database in terms of Balsa's state. All methods throw a
 * {@link io.balsa.kv.etcd.bbolt.BboltException} if a page or a value is damaged. Thread-safe.
 */
public final class EtcdDatabase {
  private final BboltFile file;

  public EtcdDatabase(BboltFile file) {
    this.file = file;
  }

  /** Receives the elements of a table in ascending order. */
  @FunctionalInterface
  public interface Receiver<T> {
    void accept(T element) throws IOException;
  }

  /**
   * An event in the history. A deletion contains only the key. The key and the value are valid only until the receiver
   * returns.
   */
  public record StoredEvent(HistoryPosition position, boolean isDelete, KeyValue keyValue) {}

  /**
   * The revision through which history is compacted, and the revision through which it has also been removed; -1 before
   * the first compaction. They differ if the file was saved during a compaction.
   */
  public record Compaction(long compacted, long removed) {}

  /** Reads the whole history. Versions that were compacted are missing. */
  public void readHistory(Receiver<StoredEvent> receiver) throws IOException {
    Optional<BboltCursor> events = bucket(EtcdSchema.KEY);
    while (events.isPresent() && events.get().next()) {
      receiver.accept(event(events.get()));
    }
  }

  /** Returns the encoded position of the newest event, or no bytes, without reading the history. */
  public byte[] readEndOfHistory() throws IOException {
    Optional<BboltCursor> events = bucket(EtcdSchema.KEY);
    return events.isPresent() ? events.get().findLastKey() : new byte[0];
  }

  private static StoredEvent event(BboltCursor cursor) throws IOException {
    RevisionKey key;
    try {
      key = RevisionKey.decode(cursor.key());
    } catch (IllegalArgumentException e) {
      throw cursor.damaged("a key of the history is " + e.getMessage());
    }
    // Aliasing saves a copy of each value.
    KeyValue event = parse(cursor, KeyValue.parser(), cursor.value(), true, "an event");
    if (!isPlausible(key, event)) {
      throw cursor.damaged("the event of revision " + key.revision() + " is inconsistent");
    }
    return new StoredEvent(
        new HistoryPosition(key.revision(), (int) key.sub()), key.isDelete(), event);
  }

  private static boolean isPlausible(RevisionKey key, KeyValue event) {
    if (key.revision() == 0 || key.sub() > Integer.MAX_VALUE) {
      return false;
    }
    if (event.getKey().isEmpty()) {
      return !key.isDelete() && event.equals(KeyValue.getDefaultInstance());
    }
    return key.isDelete()
        || (event.getModRevision() == key.revision()
            && event.getCreateRevision() > 0
            && event.getCreateRevision() <= key.revision()
            && event.getVersion() > 0);
  }

  public void readLeases(Receiver<LeaseRecord> receiver) throws IOException {
    Optional<BboltCursor> leases = bucket(EtcdSchema.LEASE);
    while (leases.isPresent() && leases.get().next()) {
      Lease lease = parse(leases.get(), Lease.parser(), "a lease");
      receiver.accept(new LeaseRecord(lease.getID(), lease.getTTL(), 0, 0));
    }
  }

  public AuthState readAuth() throws IOException {
    AuthSettings.Builder settings = AuthSettings.newBuilder();
    byte[] enabled = value(EtcdSchema.AUTH, EtcdSchema.AUTH_ENABLED);
    byte[] revision = value(EtcdSchema.AUTH, EtcdSchema.AUTH_REVISION);
    settings.setEnabled(enabled != null && Arrays.equals(enabled, new byte[] {1}));
    boolean hasRevision = revision != null && revision.length == Long.BYTES;
    settings.setRevision(hasRevision ? Math.max(1, ByteBuffer.wrap(revision).getLong()) : 1);

    TreeMap<String, UserRow> users = new TreeMap<>();
    Optional<BboltCursor> userRows = bucket(EtcdSchema.AUTH_USERS);
    while (userRows.isPresent() && userRows.get().next()) {
      User user = parse(userRows.get(), User.parser(), "a user");
      users.put(user.getName().toStringUtf8(), UserRow.newBuilder().setUser(user).build());
    }
    TreeMap<String, Role> roles = new TreeMap<>();
    Optional<BboltCursor> roleRows = bucket(EtcdSchema.AUTH_ROLES);
    while (roleRows.isPresent() && roleRows.get().next()) {
      Role role = parse(roleRows.get(), Role.parser(), "a role");
      roles.put(role.getName().toStringUtf8(), role);
    }
    return AuthState.of(settings.build(), users, roles);
  }

  public List<Alarm> readAlarms() throws IOException {
    List<Alarm> alarms = new ArrayList<>();
    Optional<BboltCursor> rows = bucket(EtcdSchema.ALARM);
    while (rows.isPresent() && rows.get().next()) {
      // etcd stores the whole encoded alarm as the row's key.
      AlarmMember alarm =
          parse(
              rows.get(),
              AlarmMember.parser(),
              ByteBuffer.wrap(rows.get().key()),
              false,
              "an alarm");
      alarms.add(new Alarm(alarm.getMemberID(), alarm.getAlarm(), Alarm.RaisedBy.OPERATOR));
    }
    return alarms;
  }

  public Compaction readCompaction() throws IOException {
    long scheduled = metaNumber(EtcdSchema.SCHEDULED_COMPACTION);
    long finished = metaNumber(EtcdSchema.FINISHED_COMPACTION);
    return new Compaction(Math.max(scheduled, finished), finished);
  }

  private long metaNumber(String name) throws IOException {
    byte[] value = value(EtcdSchema.META, name);
    return value == null || value.length < Long.BYTES
        ? AppliedStateRow.NEVER_COMPACTED
        : ByteBuffer.wrap(value).getLong();
  }

  /** The last entry that the database includes. Its term is 0 before etcd 3.5. */
  public EntryId readApplied() throws IOException {
    return new EntryId(
        Math.max(0, metaNumber(EtcdSchema.TERM)),
        Math.max(0, metaNumber(EtcdSchema.CONSISTENT_INDEX)));
  }

  /** Reads a small bucket whose keys and values are text. */
  public Map<String, String> readTexts(String bucket) throws IOException {
    Map<String, String> texts = new TreeMap<>();
    Optional<BboltCursor> rows = bucket(bucket);
    while (rows.isPresent() && rows.get().next()) {
      texts.put(
          new String(rows.get().key(), StandardCharsets.UTF_8),
          StandardCharsets.UTF_8.decode(rows.get().value()).toString());
    }
    return texts;
  }

  /** The size of the database, including its free pages. */
  public long bytes() {
    return file.pageBytesInUse();
  }

  /** The version of the storage format or, before 3.6, of the cluster; empty if the file contains neither. */
  public Optional<String> readVersion() throws IOException {
    byte[] storage = value(EtcdSchema.META, EtcdSchema.STORAGE_VERSION);
    byte[] cluster = value(EtcdSchema.CLUSTER, EtcdSchema.CLUSTER_VERSION);
    return Optional.ofNullable(storage != null ? storage : cluster)
        .map(version -> new String(version, StandardCharsets.UTF_8));
  }

  /** The version of the storage format; empty before 3.6. */
  String readStorageVersion() throws IOException {
    byte[] version = value(EtcdSchema.META, EtcdSchema.STORAGE_VERSION);
    return version == null ? "" : new String(version, StandardCharsets.UTF_8);
  }

  /** Returns Balsa's row of the rate limits and quotas. Empty if etcd has run on the database since, because etcd ignores them. */
  Optional<byte[]> readLimits() throws IOException {
    return Optional.ofNullable(
        isWrittenByEtcd() ? null : value(EtcdSchema.META, EtcdSchema.LIMITS));
  }

  /** Returns the {@link StoreVersion} of the saved state. It is the first one if etcd has run on the database since. */
  int readStoreVersion() throws IOException {
    return isWrittenByEtcd()
        ? StoreVersion.FIRST
        : Math.max(StoreVersion.FIRST, (int) metaNumber(EtcdSchema.STORE_VERSION));
  }

  /** Returns where the saved data began, even if etcd has run on the database since. */
  DataOrigin readOrigin() throws IOException {
    byte[] value = value(EtcdSchema.META, EtcdSchema.DATA_ORIGIN);
    return value == null || value.length < Long.BYTES
        ? DataOrigin.UNDATED
        : new DataOrigin(ByteBuffer.wrap(value).getLong());
  }

  /** Returns Balsa's row of the archive's timeline. Empty if etcd has run on the database since. */
  Optional<byte[]> readTimeline() throws IOException {
    return Optional.ofNullable(
        isWrittenByEtcd() ? null : value(EtcdSchema.META, EtcdSchema.TIMELINE));
  }

  /**
   * Returns whether etcd, and not {@link EtcdExport}, has last written the file. Only exported files have a storage version, but
   * no cluster version.
   */
  public boolean isWrittenByEtcd() throws IOException {
    return value(EtcdSchema.META, EtcdSchema.STORAGE_VERSION) == null
        || value(EtcdSchema.CLUSTER, EtcdSchema.CLUSTER_VERSION) != null;
  }

  private Optional<BboltCursor> bucket(String name) throws IOException {
    return file.bucket(EtcdSchema.bytes(name));
  }

  /** Returns a key's value; null if it is missing. Scans the bucket, which should therefore have only a few elements. */
  private byte @Nullable [] value(String bucket, String key) throws IOException {
    byte[] wanted = EtcdSchema.bytes(key);
    Optional<BboltCursor> rows = bucket(bucket);
    while (rows.isPresent() && rows.get().next()) {
      if (Arrays.equals(rows.get().key(), wanted)) {
        byte[] value = new byte[rows.get().value().remaining()];
        rows.get().value().get(value);
        return value;
      }
    }
    return null;
  }

  private static <T extends Message> T parse(BboltCursor cursor, Parser<T> parser, String what)
      throws IOException {
    return parse(cursor, parser, cursor.value(), false, what);
  }

  /** @param isAlias whether the result may refer to the given bytes instead of copying them */
  private static <T extends Message> T parse(
      BboltCursor cursor, Parser<T> parser, ByteBuffer bytes, boolean isAlias, String what)
      throws IOException {
    try {
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
      in.enableAliasing(isAlias);
      T parsed = parser.parseFrom(in);
      in.checkLastTagWas(0);
      return parsed;
    } catch (InvalidProtocolBufferException e) {
      throw cursor.damaged(what + " can't be decoded");
    }
  }
}
