package io.balsa.kv.etcd.wal;

import io.balsa.kv.auth.Passwords;
import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.etcd.WalEntry;
import io.balsa.kv.proto.etcd.WalRequest;
import io.balsa.kv.proto.etcd.WalV2Request;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;

/**
 * Translates the entries that follow etcd's database into Balsa's, one to one. The result doesn't depend on the member
 * or on its database, so the translated logs match where etcd's did. etcd also logs the requests that it refuses; the
 * state machine refuses them again. Not thread-safe.
 */
public final class EntryTranslator {
  /**
   * The bcrypt cost for passwords in the log: etcd's default. The configured cost isn't used, because it can differ between
   * members.
   */
  private static final int BCRYPT_COST = 10;

  private static final int PASSWORD_BYTES_MAX = 72;

  private final AmbiguityCheck ambiguities;
  private final long clusterId;
  private final long leaseTtlSecondsMin;

  /** @param database the state before the first entry; must remain open */
  public EntryTranslator(EtcdDatabase database, long clusterId, long leaseTtlSecondsMin)
      throws IOException {
    this.ambiguities = new AmbiguityCheck(database);
    this.clusterId = clusterId;
    this.leaseTtlSecondsMin = leaseTtlSecondsMin;
  }

  /**
   * Returns a command with the effect of the next entry, or a no-op. A {@link MemberChange} becomes a no-op.
   *
   * @throws WalException if the entry has no equivalent, or if its effect depends on the release of etcd
   */
  public Entry translate(WalEntry entry) throws IOException {
    EntryId id = new EntryId(entry.getTerm(), entry.getIndex());
    if (entry.getType() == WalEntry.Type.CONF_CHANGE || entry.getData().isEmpty()) {
      return Entry.noop(id);
    }
    WalRequest request = Payloads.request(entry);
    KvCommand.Builder command = body(entry, request);
    if (command.getBodyCase() == KvCommand.BodyCase.BODY_NOT_SET) {
      return Entry.noop(id);
    }
    WalRequest.Header header = request.getHeader();
    command
        .setFromEtcd(true)
        .setCaller(
            Caller.newBuilder()
                .setUser(header.getUser())
                .setAuthRevision(header.getAuthRevision()));
    Optional<String> ambiguity = ambiguities.next(command.build());
    if (ambiguity.isPresent()) {
      throw ambiguous(entry, ambiguity.get());
    }
    return Entry.command(id, CommandCodec.encode(command));
  }

  /** Returns a command without a body if the request has no effect. */
  private KvCommand.Builder body(WalEntry entry, WalRequest request) throws WalException {
    KvCommand.Builder command = KvCommand.newBuilder();
    return switch (request.getBodyCase()) {
      case PUT -> command.setPut(request.getPut());
      case DELETE_RANGE -> command.setDeleteRange(request.getDeleteRange());
      case TXN -> command.setTxn(request.getTxn());
      // etcd authorizes compactions and alarms before it proposes them, so they become commands
      // that need no permission.
      case COMPACTION -> command.setAutoCompaction(request.getCompaction());
      case ALARM -> command.setAutoAlarm(request.getAlarm());
      case LEASE_GRANT -> {
        long ttl = Math.max(request.getLeaseGrant().getTTL(), leaseTtlSecondsMin);
        yield command.setLeaseGrant(request.getLeaseGrant().toBuilder().setTTL(ttl));
      }
      case LEASE_REVOKE -> command.setLeaseRevoke(request.getLeaseRevoke());
      case LEASE_CHECKPOINT -> command; // Like an import, omits remaining TTLs (decision 55).
      case AUTH_ENABLE -> command.setAuthEnable(request.getAuthEnable());
      case AUTH_DISABLE -> command.setAuthDisable(request.getAuthDisable());
      case USER_ADD -> command.setUserAdd(withHash(entry, request.getUserAdd()));
      case USER_DELETE -> command.setUserDelete(request.getUserDelete());
      case USER_CHANGE_PASSWORD ->
          command.setUserChangePassword(withHash(entry, request.getUserChangePassword()));
      case USER_GRANT_ROLE -> command.setUserGrantRole(request.getUserGrantRole());
      case USER_REVOKE_ROLE -> command.setUserRevokeRole(request.getUserRevokeRole());
      case ROLE_ADD -> command.setRoleAdd(request.getRoleAdd());
      case ROLE_DELETE -> command.setRoleDelete(request.getRoleDelete());
      case ROLE_GRANT_PERMISSION ->
          command.setRoleGrantPermission(request.getRoleGrantPermission());
      case ROLE_REVOKE_PERMISSION ->
          command.setRoleRevokePermission(request.getRoleRevokePermission());
      case V2 -> {
        requireNoData(entry, request.getV2());
        yield command;
      }
      case RANGE,
          AUTHENTICATE,
          AUTH_STATUS,
          USER_GET,
          USER_LIST,
          ROLE_GET,
          ROLE_LIST,
          PUBLICATION,
          CLUSTER_VERSION,
          DOWNGRADE ->
          command;
      case BODY_NOT_SET -> throw new WalException(entry, "is a request of an unknown kind");
    };
  }

  /**
   * Fails if a request of API version 2 writes a client's key. The paths below {@code /0} are allowed, because they describe the
   * cluster.
   */
  static void requireNoData(WalEntry entry, WalV2Request request) throws WalException {
    boolean isWrite = !Set.of("QGET", "SYNC").contains(request.getMethod().toStringUtf8());
    if (isWrite && !request.getPath().toStringUtf8().startsWith("/0/")) {
      throw new WalException(entry, "is a write of API version 2, which Balsa doesn't provide");
    }
  }

  private AuthUserAddRequest withHash(WalEntry entry, AuthUserAddRequest request)
      throws WalException {
    String hash =
        request.getOptions().getNoPassword()
            ? ""
            : hash(entry, request.getPassword(), request.getHashedPassword());
    return request.toBuilder().clearPassword().setHashedPassword(hash).build();
  }

  private AuthUserChangePasswordRequest withHash(
      WalEntry entry, AuthUserChangePasswordRequest request) throws WalException {
    if (request.getPassword().isEmpty() && request.getHashedPassword().isEmpty()) {
      throw ambiguous(entry, "a change to an empty password");
    }
    String hash = hash(entry, request.getPassword(), request.getHashedPassword());
    return request.toBuilder().clearPassword().setHashedPassword(hash).build();
  }

  /** Returns the hash of a logged password. etcd 3.4 logs the password itself, and later versions log its hash in Base64. */
  private String hash(WalEntry entry, String password, String base64Hash) throws WalException {
    if (!base64Hash.isEmpty()) {
      try {
        return new String(Base64.getDecoder().decode(base64Hash), StandardCharsets.US_ASCII);
      } catch (IllegalArgumentException e) {
        throw ambiguous(entry, "a request with an invalid password hash");
      }
    }
    if (password.getBytes(StandardCharsets.UTF_8).length > PASSWORD_BYTES_MAX) {
      throw ambiguous(entry, "a request with a password of more than 72 bytes");
    }
    // The salt is unique, but the same on all members.
    byte[] salt =
        ByteBuffer.allocate(2 * Long.BYTES).putLong(clusterId).putLong(entry.getIndex()).array();
    return Passwords.hash(password, BCRYPT_COST, salt);
  }

  private static WalException ambiguous(WalEntry entry, String request) {
    return new WalException(
        entry, "is " + request + ", whose effect depends on the release of etcd");
  }
}
