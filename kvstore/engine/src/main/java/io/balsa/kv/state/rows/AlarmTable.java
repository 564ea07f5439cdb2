package io.balsa.kv.state.rows;

import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads and writes the alarm rows and the row that marks a standby cluster. Reading is thread-safe if the given reader is thread-safe. */
public final class AlarmTable {
  private static final byte BY_OPERATOR = 0;
  private static final byte BY_MEMBER = 1;

  private AlarmTable() {}

  public static Alarms all(OrderedReader rows) {
    Alarms alarms = Alarms.NONE.withStandby(rows.get(Tables.STANDBY) != null);
    Span span = Tables.allAlarms();
    try (StoreCursor cursor = rows.cursor(span.fromKey(), span.toKey(), Direction.UP)) {
      while (cursor.next()) {
        alarms = alarms.with(decode(cursor.key(), cursor.value()));
      }
    }
    return alarms;
  }

  /** Returns the position of a standby cluster; empty for other clusters. */
  public static Optional<StandbyPosition> standby(OrderedReader rows) {
    byte[] row = rows.get(Tables.STANDBY);
    try {
      return row == null ? Optional.empty() : Optional.of(StandbyPosition.parseFrom(row));
    } catch (InvalidProtocolBufferException e) {
      throw new DataCorruptionException("the standby row is damaged", e);
    }
  }

  public static void store(BatchOverlay rows, Alarm alarm) {
    rows.effects().add(Effect.ALARM, alarm.memberId(), alarm.type().getNumber(), 1);
    rows.put(key(alarm), value(alarm));
  }

  public static void store(StoreWrites writes, Alarm alarm) {
    writes.put(key(alarm), value(alarm));
  }

  private static byte[] value(Alarm alarm) {
    return new byte[] {alarm.raisedBy() == Alarm.RaisedBy.MEMBER ? BY_MEMBER : BY_OPERATOR};
  }

  public static void remove(BatchOverlay rows, Alarm alarm) {
    rows.effects().add(Effect.ALARM, alarm.memberId(), alarm.type().getNumber(), 0);
    rows.delete(key(alarm));
  }

  private static byte[] key(Alarm alarm) {
    return Tables.alarm(alarm.memberId(), alarm.type().getNumber());
  }

  private static Alarm decode(byte[] key, byte[] value) {
    @Nullable AlarmType type = AlarmType.forNumber(Tables.alarmType(key));
    if (type == null || value.length != 1) {
      throw new StorageException(
          "unknown alarm type or value in an alarm row: another version of Balsa wrote the state");
    }
    boolean byMember = value[0] == BY_MEMBER;
    return new Alarm(
        Tables.id(key), type, byMember ? Alarm.RaisedBy.MEMBER : Alarm.RaisedBy.OPERATOR);
  }
}
