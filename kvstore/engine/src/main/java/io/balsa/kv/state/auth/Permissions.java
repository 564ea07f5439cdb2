package io.balsa.kv.state.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.Role;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.UserRow;
import io.balsa.kv.state.rows.SeekableKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The permissions of one user in one {@link AuthState}. The methods return normally if the request is allowed and
 * otherwise throw {@link KvError#PERMISSION_DENIED}. Immutable and thread-safe.
 */
public final class Permissions {
  /** The permissions of every caller while authentication is disabled. */
  public static final Permissions UNRESTRICTED = new Permissions("", List.of(), true, List.of());

  private final String user;
  private final List<String> roles;
  private final boolean isRoot;
  private final KeyRangeSet readableKeys;
  private final KeyRangeSet writableKeys;

  private Permissions(
      String user, List<String> roles, boolean isRoot, List<Permission> permissions) {
    this.user = user;
    this.roles = roles;
    this.isRoot = isRoot;
    this.readableKeys = keys(permissions, Permission.Type.READ);
    this.writableKeys = keys(permissions, Permission.Type.WRITE);
  }

  private static KeyRangeSet keys(List<Permission> permissions, Permission.Type type) {
    return new KeyRangeSet(
        permissions.stream()
            .filter(permission ->
                permission.getPermType() == type
                    || permission.getPermType() == Permission.Type.READWRITE)
            .map(permission -> new KeyRangeSet.Range(permission.getKey(), permission.getRangeEnd()))
            .toList());
  }

  /**
   * Returns the permissions of a caller.
   *
   * @param caller null if the request had no token
   * @throws io.balsa.kv.api.KvException if authentication is enabled, but the caller is null or no longer
   *     authenticated
   */
  public static Permissions of(AuthState auth, @Nullable Caller caller) {
    if (!auth.enabled()) {
      return UNRESTRICTED;
    }
    if (caller == null) {
      throw KvError.USER_EMPTY.exception();
    }
    if (auth.user(caller.getUser()).isEmpty()) {
      throw KvError.PERMISSION_DENIED.exception();
    }
    if (!auth.trusts(caller)) {
      throw KvError.AUTH_OLD_REVISION.exception();
    }
    return auth.permissionsOf(caller.getUser());
  }

  /** Returns the permissions of a caller in etcd's log. They don't depend on the caller's auth revision. */
  public static Permissions ofEtcdCaller(AuthState auth, Caller caller) {
    return of(auth, caller.toBuilder().setAuthRevision(auth.revision()).build());
  }

  /**
   * Combines the permissions of a user's roles. A user with the role {@code root} has all permissions, even if that role isn't
   * stored.
   */
  public static Permissions of(UserRow row, AuthState auth) {
    List<String> roles = row.getUser().getRolesList();
    List<Permission> permissions = new ArrayList<>();
    for (String name : roles) {
      auth.role(name).map(Role::getKeyPermissionList).ifPresent(permissions::addAll);
    }
    return new Permissions(
        row.getUser().getName().toStringUtf8(), roles, roles.contains(AuthState.ROOT), permissions);
  }

  /** The number of disjoint ranges for reading, plus those for writing. */
  int ranges() {
    return readableKeys.size() + writableKeys.size();
  }

  public boolean isRoot() {
    return isRoot;
  }

  public void requireRoot() {
    require(isRoot);
  }

  /** Checks a request to read a user's roles. Every user may read their own roles. */
  public void userGet(String name) {
    require(isRoot || user.equals(name));
  }

  /** Checks a request to read a role's permissions. Every user may read the permissions of their own roles. */
  public void roleGet(String name) {
    require(isRoot || roles.contains(name));
  }

  public void read(ByteString key, ByteString end) {
    require(isRoot || readableKeys.covers(key, end));
  }

  public void read(KeyRange keys) {
    read(
        ByteString.copyFrom(keys.key().toByteArray()),
        ByteString.copyFrom(keys.end().toByteArray()));
  }

  public void write(ByteString key, ByteString end) {
    require(isRoot || writableKeys.covers(key, end));
  }

  public void readKeys(SeekableKeys keys) {
    require(isRoot || readableKeys.coversAll(keys));
  }

  /** Checks write access to each key, for example to the keys that revoking a lease deletes. */
  public void writeKeys(SeekableKeys keys) {
    require(isRoot || writableKeys.coversAll(keys));
  }

  public void range(RangeRequest request) {
    read(request.getKey(), request.getRangeEnd());
  }

  /**
   * Checks a put. As in etcd, a put that attaches a key to a lease requires write access to all keys that are already
   * attached to the lease. Otherwise, a user could attach keys to a lease without being allowed to revoke that lease.
   */
  public void put(PutRequest request, LongFunction<SeekableKeys> leaseKeys) {
    if (isRoot) {
      return;
    }
    write(request.getKey(), ByteString.EMPTY);
    if (request.getPrevKv()) {
      read(request.getKey(), ByteString.EMPTY);
    }
    if (request.getLease() != 0) {
      writeKeys(leaseKeys.apply(request.getLease()));
    }
  }

  public void deleteRange(DeleteRangeRequest request) {
    write(request.getKey(), request.getRangeEnd());
    if (request.getPrevKv()) {
      read(request.getKey(), request.getRangeEnd());
    }
  }

  /** Checks the compares and both branches of a transaction, because it isn't known yet which branch will run. */
  public void txn(TxnRequest request, LongFunction<SeekableKeys> leaseKeys) {
    if (isRoot) {
      return;
    }
    for (Compare compare : request.getCompareList()) {
      read(compare.getKey(), compare.getRangeEnd());
    }
    ops(request.getSuccessList(), leaseKeys);
    ops(request.getFailureList(), leaseKeys);
  }

  private void ops(List<RequestOp> ops, LongFunction<SeekableKeys> leaseKeys) {
    for (RequestOp op : ops) {
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> range(op.getRequestRange());
        case REQUEST_PUT -> put(op.getRequestPut(), leaseKeys);
        case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
        case REQUEST_TXN -> txn(op.getRequestTxn(), leaseKeys);
        case REQUEST_NOT_SET -> {} // rejected by validation
      }
    }
  }

  private static void require(boolean allowed) {
    if (!allowed) {
      throw KvError.PERMISSION_DENIED.exception();
    }
  }
}
