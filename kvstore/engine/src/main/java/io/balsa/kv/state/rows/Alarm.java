package io.balsa.kv.state.rows;

import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.AlarmType;
import java.util.Objects;

/**
 * An active alarm: a condition of one member that restricts the whole cluster until the alarm is cleared. Immutable.
 *
 * @param memberId unsigned; 0 if the alarm isn't about a particular member
 */
public record Alarm(long memberId, AlarmType type, RaisedBy raisedBy) {

  /** The origin of an alarm. An alarm that an operator raised stays active when the member has free space again. */
  public enum RaisedBy {
    OPERATOR,
    MEMBER
  }

  /** The upper half of the member id of a {@link #handoverTo} alarm. */
  private static final long HANDOVER_TAG = 0x0ba1_5a00L;

  public Alarm {
    Objects.requireNonNull(type, "type");
    Objects.requireNonNull(raisedBy, "raisedBy");
  }

  /**
   * The alarm by which a planned promotion stops the source of a standby cluster. etcd has no better means than CORRUPT, so the
   * member id tells the purpose and the successor.
   */
  public static Alarm handoverTo(long clusterId) {
    long memberId =
        (HANDOVER_TAG << Integer.SIZE) | Integer.toUnsignedLong(Long.hashCode(clusterId));
    return new Alarm(memberId, AlarmType.CORRUPT, RaisedBy.OPERATOR);
  }

  public boolean isHandover() {
    return type == AlarmType.CORRUPT && memberId >>> Integer.SIZE == HANDOVER_TAG;
  }

  /** Returns whether alarms of this type restrict commands. */
  public boolean isSupported() {
    return type == AlarmType.NOSPACE || type == AlarmType.CORRUPT;
  }

  public AlarmMember toMember() {
    return AlarmMember.newBuilder().setMemberID(memberId).setAlarm(type).build();
  }

  /** Formats the alarm like etcd's status response, which omits a member id of 0. */
  @Override
  public String toString() {
    String ofMember = memberId == 0 ? "" : "memberID:" + Long.toUnsignedString(memberId) + " ";
    return ofMember + "alarm:" + type;
  }
}
