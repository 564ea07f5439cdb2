package io.balsa.kv.ctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.auth.TokenEnd;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.model.UnknownCommandException;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.FollowedRevision;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.Membership;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** A description of a log entry, without values and passwords, because dumps are often attached to bug reports. */
record EntryText(String type, String details) {
  private static final int KEY_CHARS_MAX = 60;
  private static final int OPS_MAX = 5;

  static EntryText of(Entry entry) {
    return switch (entry.kind()) {
      case NOOP -> new EntryText("noop", "");
      case OMITTED -> new EntryText("omitted", ""); // the log of a witness
      case MEMBERSHIP -> new EntryText("membership", membership(entry));
      case COMMAND -> command(entry);
    };
  }

  private static String membership(Entry entry) {
    try {
      return Membership.decode(entry.payload()).toString();
    } catch (IllegalArgumentException e) {
      return "can't decode it: " + e.getMessage();
    }
  }

  private static EntryText command(Entry entry) {
    KvCommand command;
    try {
      command = CommandCodec.decode(entry.payload());
    } catch (UnknownCommandException e) {
      return new EntryText("command", "unknown: " + e.getMessage());
    }
    String type = command.getBodyCase().name().toLowerCase(Locale.ROOT);
    ByteString user = ByteString.copyFromUtf8(Stamp.userOf(command));
    String caller = user.isEmpty() ? "" : " (by " + key(user) + ")";
    return new EntryText(type, details(command) + caller);
  }

  private static String details(KvCommand command) {
    return switch (command.getBodyCase()) {
      case PUT -> put(command.getPut());
      case DELETE_RANGE -> delete(command.getDeleteRange());
      case TXN -> txn(command.getTxn());
      case COMPACTION -> "through revision " + command.getCompaction().getRevision();
      case AUTO_COMPACTION -> "through revision " + command.getAutoCompaction().getRevision();
      case LEASE_GRANT ->
          lease(command.getLeaseGrant().getID())
              + " for "
              + command.getLeaseGrant().getTTL()
              + " s";
      case LEASE_REVOKE -> lease(command.getLeaseRevoke().getID());
      case LEASE_EXPIRE -> leases(command.getLeaseExpire().getLeasesList());
      case LEASE_CHECKPOINT ->
          ("at "
                  + command.getLeaseCheckpoint().getClockMillis()
                  + " ms "
                  + leases(command.getLeaseCheckpoint().getLeasesList()))
              .strip();
      case MEMBER_REMOVED -> Long.toHexString(command.getMemberRemoved().getId());
      case TIMELINE_START -> command.getTimelineStart().getId();
      case USER_ADD -> command.getUserAdd().getName();
      case USER_DELETE -> command.getUserDelete().getName();
      case USER_CHANGE_PASSWORD -> command.getUserChangePassword().getName();
      case USER_GRANT_ROLE ->
          command.getUserGrantRole().getRole() + " to " + command.getUserGrantRole().getUser();
      case USER_REVOKE_ROLE ->
          command.getUserRevokeRole().getRole() + " from " + command.getUserRevokeRole().getName();
      case ROLE_ADD -> command.getRoleAdd().getName();
      case ROLE_DELETE -> command.getRoleDelete().getRole();
      case FOLLOWED_CHANGES -> followed(command.getFollowedChanges());
      case SET_LIMIT ->
          TextFormat.printer()
              .emittingSingleLine(true)
              .printToString(command.getSetLimit())
              .strip();
      case TOKEN_ISSUE ->
          command.getTokenIssue().getUser()
              + (TokenEnd.of(command.getTokenIssue()).isPresent() ? " logs out" : "");
      case SPACE_REPORT ->
          Long.toHexString(command.getSpaceReport().getMemberId())
              + (command.getSpaceReport().getFull() ? " is out of space" : " has space");
      default -> "";
    };
  }

  private static String put(PutRequest put) {
    return key(put.getKey())
        + " = "
        + put.getValue().size()
        + " B"
        + (put.getLease() == 0 ? "" : ", " + lease(put.getLease()));
  }

  private static String delete(DeleteRangeRequest delete) {
    return range(delete.getKey(), delete.getRangeEnd());
  }

  private static String get(RangeRequest get) {
    return range(get.getKey(), get.getRangeEnd());
  }

  private static String range(ByteString from, ByteString end) {
    return end.isEmpty() ? key(from) : "[" + key(from) + ", " + key(end) + ")";
  }

  private static String txn(TxnRequest txn) {
    String compares =
        txn.getCompareList().stream()
            .limit(OPS_MAX)
            .map(EntryText::compare)
            .collect(Collectors.joining(", "));
    return "if "
        + (compares.isEmpty() ? "true" : compares + more(txn.getCompareCount()))
        + " then "
        + ops(txn.getSuccessList())
        + " else "
        + ops(txn.getFailureList());
  }

  private static String compare(Compare compare) {
    return compare.getTarget().name().toLowerCase(Locale.ROOT)
        + " of "
        + range(compare.getKey(), compare.getRangeEnd());
  }

  private static String ops(List<RequestOp> ops) {
    return ops.isEmpty()
        ? "nothing"
        : ops.stream().limit(OPS_MAX).map(EntryText::op).collect(Collectors.joining(", "))
            + more(ops.size());
  }

  private static String more(int count) {
    return count > OPS_MAX ? " and " + (count - OPS_MAX) + " more" : "";
  }

  private static String op(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_PUT -> "put " + put(op.getRequestPut());
      case REQUEST_DELETE_RANGE -> "delete " + delete(op.getRequestDeleteRange());
      case REQUEST_RANGE -> "get " + get(op.getRequestRange());
      case REQUEST_TXN -> "txn";
      case REQUEST_NOT_SET -> "nothing";
    };
  }

  private static String leases(List<SeenLease> leases) {
    return leases.stream()
            .limit(OPS_MAX)
            .map(seen -> lease(seen.getId()))
            .collect(Collectors.joining(", "))
        + more(leases.size());
  }

  private static String lease(long id) {
    return "lease " + Long.toHexString(id);
  }

  /** Escapes bytes that aren't printable ASCII as \xNN and truncates long keys. */
  private static String key(ByteString key) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < key.size(); i++) {
      if (text.length() > KEY_CHARS_MAX) {
        return text + "... (" + key.size() + " B)";
      }
      int b = key.byteAt(i) & 0xff;
      boolean plain = b > ' ' && b < 0x7f && b != '\\';
      text.append(plain ? String.valueOf((char) b) : String.format("\\x%02x", b));
    }
    return text.toString();
  }

  private static String followed(FollowedChanges changes) {
    long before = changes.getRevisionsCount() == 0 ? 0 : changes.getRevisions(0).getRevision() - 1;
    int staged = changes.getStagedList().stream().mapToInt(FollowedRevision::getEventsCount).sum();
    return changes.getRevisionsCount()
        + " revisions after "
        + before
        + (staged == 0 ? "" : ", " + staged + " staged events");
  }
}
