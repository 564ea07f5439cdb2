package io.balsa.kv.state.auth;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.rows.SeekableKeys;
import java.util.function.LongFunction;

/**
 * Authorizes committed commands against the users and roles at their log position. The revocation of a permission
 * therefore affects every command that follows it in the log, even a command that was proposed earlier. Stateless and
 * thread-safe.
 */
public final class CommandAuthorizer {
  private CommandAuthorizer() {}

  /**
   * Checks a command. Must only be called while authentication is enabled.
   *
   * @throws io.balsa.kv.api.KvException if the caller isn't authenticated or lacks a permission
   */
  public static void check(
      KvCommand command, AuthState auth, LongFunction<SeekableKeys> leaseKeys) {
    if (command.getFromEtcd()) {
      if (command.hasLeaseGrant()
          || (command.hasLeaseRevoke()
              && leaseKeys.apply(command.getLeaseRevoke().getID()).isEmpty())) {
        return; // etcd checks the caller only for each key.
      }
      requireCurrentRevision(command, auth);
    }
    switch (command.getBodyCase()) {
      case PUT -> permissions(command, auth).put(command.getPut(), leaseKeys);
      case DELETE_RANGE -> permissions(command, auth).deleteRange(command.getDeleteRange());
      case TXN -> permissions(command, auth).txn(command.getTxn(), leaseKeys);
      case LEASE_REVOKE ->
          permissions(command, auth).writeKeys(leaseKeys.apply(command.getLeaseRevoke().getID()));
      case LEASE_GRANT -> {
        var _ = permissions(command, auth); // Allowed for every authenticated user.
      }
      case COMPACTION,
          ALARM,
          SET_LIMIT,
          AUTH_ENABLE,
          AUTH_DISABLE,
          USER_ADD,
          USER_DELETE,
          USER_CHANGE_PASSWORD,
          USER_GRANT_ROLE,
          USER_REVOKE_ROLE,
          ROLE_ADD,
          ROLE_DELETE,
          ROLE_GRANT_PERMISSION,
          ROLE_REVOKE_PERMISSION,
          FOLLOWED_CHANGES ->
          permissions(command, auth).requireRoot();
      case TIMELINE_START -> {
        if (command.getTimelineStart().getTakesOver()) {
          permissions(command, auth).requireRoot();
        }
      }
      // Members propose the following commands themselves. Clients can't send them.
      case LEASE_EXPIRE,
          LEASE_CHECKPOINT,
          MEMBER_REMOVED,
          SPACE_REPORT,
          UPGRADE,
          AUTO_ALARM,
          AUTO_COMPACTION,
          TOKEN_ISSUE,
          BODY_NOT_SET -> {}
    }
  }

  /** Applies etcd's rule, which refuses a change of keys if any user or role has changed since the caller was authenticated. */
  private static void requireCurrentRevision(KvCommand command, AuthState auth) {
    boolean changesKeys =
        command.hasPut()
            || command.hasDeleteRange()
            || command.hasTxn()
            || command.hasLeaseRevoke();
    if (changesKeys && command.getCaller().getAuthRevision() < auth.revision()) {
      throw KvError.AUTH_OLD_REVISION.exception();
    }
  }

  private static Permissions permissions(KvCommand command, AuthState auth) {
    if (command.getFromEtcd()) {
      return Permissions.ofEtcdCaller(auth, command.getCaller());
    }
    return Permissions.of(auth, command.hasCaller() ? command.getCaller() : null);
  }
}
