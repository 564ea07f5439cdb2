package io.balsa.kv.state.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.command.KvCommand;
import java.util.List;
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
      KvCommand command, AuthState auth, LongFunction<List<ByteString>> leaseKeys) {
    switch (command.getBodyCase()) {
      case PUT -> permissions(command, auth).put(command.getPut(), leaseKeys);
      case DELETE_RANGE -> permissions(command, auth).deleteRange(command.getDeleteRange());
      case TXN -> permissions(command, auth).txn(command.getTxn(), leaseKeys);
      case LEASE_REVOKE ->
          permissions(command, auth).writeKeys(leaseKeys.apply(command.getLeaseRevoke().getID()));
      case LEASE_GRANT -> {
        Permissions unused = permissions(command, auth); // Allowed for every authenticated user.
      }
      case COMPACTION,
          ALARM,
          DOWNGRADE,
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
      // Members propose the following commands themselves. Clients can't send them.
      case LEASE_EXPIRE,
          LEASE_CHECKPOINT,
          MEMBER_REMOVED,
          SPACE_REPORT,
          AUTO_ALARM,
          AUTO_COMPACTION,
          TOKEN_ISSUE,
          BODY_NOT_SET -> {}
    }
  }

  private static Permissions permissions(KvCommand command, AuthState auth) {
    return Permissions.of(auth, command.hasCaller() ? command.getCaller() : null);
  }
}
