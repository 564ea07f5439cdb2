package io.balsa.kv.etcd.wal;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvException;
import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.model.SpaceCost;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.AuthRoleGrantPermissionRequest;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.auth.AuthCommands;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.CommandAuthorizer;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.SeekableKeys;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Finds the commands that some releases of etcd apply and others refuse. Patch releases have changed these rules, and
 * the files don't name the release. Follows the users and roles through the log. Not thread-safe.
 */
final class AmbiguityCheck {
  private static final LongFunction<SeekableKeys> NO_KEYS = lease -> SeekableKeys.NONE;

  private final EtcdDatabase database;

  /** The keys that the commands so far may have attached to each lease. */
  private final Map<Long, Set<ByteString>> attachedKeys = new HashMap<>();

  /** By user, the leases in the database's history that had a key which the user may not write. */
  private final Map<String, Set<Long>> foreignLeases = new HashMap<>();

  private final Set<Alarm> alarms = new HashSet<>();
  private AuthState auth;

  AmbiguityCheck(EtcdDatabase database) throws IOException {
    this.database = database;
    this.auth = database.readAuth();
    alarms.addAll(database.readAlarms());
  }

  /** Checks the next command of the log. Returns a description of the command if its effect may depend on the release of etcd. */
  Optional<String> next(KvCommand command) throws IOException {
    if (isAmbiguousDuringAlarm(command)) {
      return Optional.of("a request with limited permissions during an alarm");
    }
    Optional<String> ambiguity =
        switch (command.getBodyCase()) {
          case TXN ->
              describeIf(
                  isAmbiguousTxn(command),
                  "a transaction that a permission or a NOSPACE alarm partly forbids");
          case LEASE_REVOKE ->
              describeIf(
                  isOutdatedRoot(command.getCaller()),
                  "the revocation of a lease with an outdated token");
          case ROLE_GRANT_PERMISSION ->
              describeIf(
                  isAllowed(command) && isAmbiguousGrant(command.getRoleGrantPermission()),
                  "the grant of an invalid or repeated permission");
          default -> Optional.empty();
        };
    follow(command);
    return ambiguity;
  }

  private static Optional<String> describeIf(boolean isAmbiguous, String description) {
    return isAmbiguous ? Optional.of(description) : Optional.empty();
  }

  private void follow(KvCommand command) {
    switch (command.getBodyCase()) {
      case PUT -> attach(command.getPut());
      case TXN -> puts(command.getTxn()).forEach(this::attach);
      case AUTO_ALARM -> followAlarm(command.getAutoAlarm());
      case DELETE_RANGE, AUTO_COMPACTION, LEASE_GRANT, LEASE_REVOKE -> {}
      default -> {
        if (isAllowed(command) && succeeds(() -> auth = AuthCommands.of(command, auth))) {
          foreignLeases.clear();
        }
      }
    }
  }

  private void attach(PutRequest put) {
    if (put.getLease() != 0) {
      // Copy the key, so that it doesn't keep the whole entry in memory.
      attachedKeys
          .computeIfAbsent(put.getLease(), lease -> new HashSet<>())
          .add(ByteString.copyFrom(put.getKey().asReadOnlyByteBuffer()));
    }
  }

  private void followAlarm(AlarmRequest request) {
    Alarm alarm = new Alarm(request.getMemberID(), request.getAlarm(), Alarm.RaisedBy.OPERATOR);
    switch (request.getAction()) {
      case ACTIVATE -> alarms.add(alarm);
      case DEACTIVATE -> alarms.remove(alarm);
      case GET, UNRECOGNIZED -> {}
    }
  }

  /**
   * Returns whether the outcome may depend on how alarms and permission checks are combined, which differs between releases of
   * etcd.
   */
  private boolean isAmbiguousDuringAlarm(KvCommand command) {
    if (alarms.isEmpty() || !auth.enabled()) {
      return false;
    }
    return command.hasLeaseRevoke()
        ? !isRoot(command.getCaller())
        : hasSpace(command) && !isAllowed(command);
  }

  private boolean isRoot(Caller caller) {
    return succeeds(() -> Permissions.ofEtcdCaller(auth, caller).requireRoot());
  }

  /**
   * Returns whether older releases of etcd permit a transaction that the newest may deny. They differ in their rules for nested
   * transactions, and for the lease and the previous value of a put.
   */
  private boolean isAmbiguousTxn(KvCommand command) throws IOException {
    TxnRequest.Builder checked = command.getTxn().toBuilder().clearSuccess().clearFailure();
    for (RequestOp op : ops(command.getTxn()).toList()) {
      if (op.hasRequestPut()) {
        checked.addSuccess(
            RequestOp.newBuilder().setRequestPut(op.getRequestPut().toBuilder().clearPrevKv()));
      } else if (!op.hasRequestTxn()) {
        checked.addSuccess(op);
      }
    }
    boolean passesOlderReleases =
        checked.getCompareCount() + checked.getSuccessCount() == 0
            || isAllowed(command.toBuilder().setTxn(checked).build());
    return passesOlderReleases && (!isAllowed(command) || usesForeignLease(command));
  }

  private boolean usesForeignLease(KvCommand command) throws IOException {
    Permissions user = Permissions.ofEtcdCaller(auth, command.getCaller());
    if (user.isRoot()) {
      return false;
    }
    for (PutRequest put : puts(command.getTxn()).filter(each -> each.getLease() != 0).toList()) {
      if (!mayWrite(user, List.copyOf(attachedKeys.getOrDefault(put.getLease(), Set.of())))
          || foreignLeasesOf(command.getCaller().getUser(), user).contains(put.getLease())) {
        return true;
      }
    }
    return false;
  }

  private Set<Long> foreignLeasesOf(String name, Permissions user) throws IOException {
    Set<Long> known = foreignLeases.get(name);
    if (known != null) {
      return known;
    }
    Set<Long> leases = new HashSet<>();
    database.readHistory(event -> {
      KeyValue put = event.keyValue();
      if (put.getLease() != 0
          && !leases.contains(put.getLease())
          && !mayWrite(user, List.of(put.getKey()))) {
        leases.add(put.getLease());
      }
    });
    foreignLeases.put(name, leases);
    return leases;
  }

  /**
   * Returns whether the caller is root, but has an old auth revision. Releases of etcd differ in whether such a caller may revoke
   * a lease.
   */
  private boolean isOutdatedRoot(Caller caller) {
    return auth.enabled() && caller.getAuthRevision() < auth.revision() && isRoot(caller);
  }

  /**
   * Returns whether a grant's effect is uncertain. Older releases of etcd accept an invalid range. Also, a grant replaces only
   * the first permission with its key, and the order of several such permissions is unspecified.
   */
  private boolean isAmbiguousGrant(AuthRoleGrantPermissionRequest request) {
    Permission granted = request.getPerm();
    List<Permission> sameKey =
        auth.role(request.getName()).stream()
            .flatMap(role -> role.getKeyPermissionList().stream())
            .filter(other -> other.getKey().equals(granted.getKey()))
            .toList();
    boolean changesType =
        sameKey.stream()
            .anyMatch(other ->
                other.getRangeEnd().equals(granted.getRangeEnd()) && !other.equals(granted));
    return !AuthCommands.isValid(granted) || (changesType && sameKey.size() > 1);
  }

  /** Returns whether the newest release of etcd accepts the command by its alarms and permissions. Ignores the keys of leases. */
  private boolean isAllowed(KvCommand command) {
    return hasSpace(command)
        && (!auth.enabled() || succeeds(() -> CommandAuthorizer.check(command, auth, NO_KEYS)));
  }

  private boolean hasSpace(KvCommand command) {
    return SpaceCost.of(command) == 0
        || alarms.stream().noneMatch(alarm -> alarm.type() == AlarmType.NOSPACE);
  }

  private static boolean mayWrite(Permissions user, List<ByteString> keys) {
    return succeeds(() -> keys.forEach(key -> user.write(key, ByteString.EMPTY)));
  }

  private static boolean succeeds(Runnable step) {
    try {
      step.run();
      return true;
    } catch (KvException refusal) {
      return false;
    }
  }

  private static Stream<RequestOp> ops(TxnRequest txn) {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream());
  }

  private static Stream<PutRequest> puts(TxnRequest txn) {
    return ops(txn)
        .flatMap(
            op -> op.hasRequestPut() ? Stream.of(op.getRequestPut()) : puts(op.getRequestTxn()));
  }
}
