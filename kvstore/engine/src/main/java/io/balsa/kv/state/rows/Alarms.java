package io.balsa.kv.state.rows;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.SpaceCost;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The active alarms, whether the cluster is a standby, and the commands that are therefore blocked. Immutable.
 */
public final class Alarms {
  /**
   * The number of active alarms at which clients can't add more. It decides the result of a command, so it must be equal on all
   * members.
   */
  private static final int ALARMS_MAX = 128;

  public static final Alarms NONE = new Alarms(List.of(), false);

  private static final Comparator<Alarm> ORDER =
      Comparator.comparing(Alarm::memberId, Long::compareUnsigned).thenComparing(Alarm::type);

  private final List<Alarm> active;
  private final boolean noSpace;
  private final boolean corrupt;
  private final boolean isStandby;

  private Alarms(List<Alarm> active, boolean isStandby) {
    this.active = active;
    this.isStandby = isStandby;
    this.noSpace = active.stream().anyMatch(alarm -> alarm.type() == AlarmType.NOSPACE);
    this.corrupt = active.stream().anyMatch(alarm -> alarm.type() == AlarmType.CORRUPT);
  }

  /** The alarms, ordered by member id and type. */
  public List<Alarm> active() {
    return active;
  }

  public Optional<Alarm> find(long memberId, AlarmType type) {
    return active.stream()
        .filter(alarm -> alarm.memberId() == memberId && alarm.type() == type)
        .findFirst();
  }

  public Alarms with(Alarm alarm) {
    List<Alarm> more = new ArrayList<>(active);
    more.add(alarm);
    more.sort(ORDER);
    return new Alarms(List.copyOf(more), isStandby);
  }

  public Alarms without(Alarm alarm) {
    return new Alarms(
        active.stream()
            .filter(other -> other.memberId() != alarm.memberId() || other.type() != alarm.type())
            .toList(),
        isStandby);
  }

  public Alarms withStandby(boolean standby) {
    return new Alarms(active, standby);
  }

  /** Whether the cluster follows another one and accepts no changes from clients. */
  public boolean isStandby() {
    return isStandby;
  }

  /**
   * Returns the error for a command that an alarm blocks; empty if no alarm blocks the command. A CORRUPT alarm blocks
   * compactions and changes of keys and leases, because members with different data could execute them differently. A
   * NOSPACE alarm blocks commands that add data and allows those that free space. A standby blocks all changes that don't
   * come from the followed cluster, except compactions: they create no revision, and free space for the next changes.
   */
  public Optional<KvError> refusal(KvCommandOrBuilder command) {
    boolean isAllowedOnStandby =
        switch (command.getBodyCase()) {
          case FOLLOWED_CHANGES, COMPACTION, AUTO_COMPACTION -> true;
          default -> false;
        };
    if (corrupt && changesData(command)) {
      return Optional.of(KvError.CORRUPT_CLUSTER);
    }
    if (isStandby && !isAllowedOnStandby && (changesData(command) || changesAuth(command))) {
      return Optional.of(KvError.STANDBY);
    }
    if (noSpace && SpaceCost.of(command) > 0) {
      return Optional.of(KvError.NO_SPACE);
    }
    return Optional.empty();
  }

  /** Returns the error for renewals if another cluster decides when the leases end: a standby's source, or this one's successor. */
  public Optional<KvError> renewalRefusal() {
    if (isStandby) {
      return Optional.of(KvError.STANDBY);
    }
    return isHandedOver() ? Optional.of(KvError.CORRUPT_CLUSTER) : Optional.empty();
  }

  /** Whether a planned promotion has blocked this cluster. */
  public boolean isHandedOver() {
    return corrupt && active.stream().anyMatch(Alarm::isHandover);
  }

  /**
   * Like {@link #refusal}, but also refuses the changes of users and roles that this cluster's successor would lack. That can't be
   * a rule of the state machine, because members of store version 1 apply them.
   */
  public Optional<KvError> proposalRefusal(KvCommandOrBuilder command) {
    return isHandedOver() && changesAuth(command)
        ? Optional.of(KvError.CORRUPT_CLUSTER)
        : refusal(command);
  }

  private static boolean changesAuth(KvCommandOrBuilder command) {
    return switch (command.getBodyCase()) {
      case AUTH_ENABLE,
          AUTH_DISABLE,
          USER_ADD,
          USER_DELETE,
          USER_CHANGE_PASSWORD,
          USER_GRANT_ROLE,
          USER_REVOKE_ROLE,
          ROLE_ADD,
          ROLE_DELETE,
          ROLE_GRANT_PERMISSION,
          ROLE_REVOKE_PERMISSION ->
          true;
      default -> false;
    };
  }

  private static boolean changesData(KvCommandOrBuilder command) {
    return switch (command.getBodyCase()) {
      case PUT,
          DELETE_RANGE,
          TXN,
          COMPACTION,
          AUTO_COMPACTION,
          LEASE_GRANT,
          LEASE_REVOKE,
          LEASE_EXPIRE,
          FOLLOWED_CHANGES ->
          true;
      default -> false;
    };
  }

  /**
   * Returns the request, or throws if it would add an alarm beyond the limit. The limit is needed because clients may name any
   * member id.
   */
  public AlarmRequest requireRoomFor(AlarmRequest request) {
    if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE
        && active().size() >= ALARMS_MAX
        && find(request.getMemberID(), request.getAlarm()).isEmpty()) {
      throw KvError.TOO_MANY_ALARMS.exception();
    }
    return request;
  }
}
