package io.balsa.kv.state.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.Role;
import io.balsa.kv.proto.User;
import io.balsa.kv.proto.command.AuthSettings;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.proto.command.UserRow;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The users and roles at one log position, and whether authentication is enabled. Immutable and thread-safe: each
 * change creates a new state.
 *
 * <p>The auth revision grows whenever users, roles or permissions change and when authentication is disabled. It is
 * independent of the revision of the keys.
 */
public final class AuthState {
  /** The name of the superuser, and of the role that grants every permission. */
  public static final String ROOT = "root";

  /** The permission that is reported for the root role, regardless of the permissions that the role contains. */
  public static final Permission EVERYTHING =
      Permission.newBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setRangeEnd(ByteString.copyFrom(new byte[] {0}))
          .build();

  /** The auth revision of a caller whose authentication never becomes outdated: no change of a user is later than this revision. */
  public static final long ANY_REVISION = Long.MAX_VALUE;

  public static final AuthState INITIAL =
      new AuthState(
          AuthSettings.newBuilder().setRevision(1).build(), new TreeMap<>(), new TreeMap<>());

  // The heap size of the objects of a user or role. The next constant is that of each of its roles
  // or permissions.
  private static final int ROW_BYTES = 256;
  private static final int ELEMENT_BYTES = 128;

  /**
   * The cache of permissions may use this size plus that of the users and roles. It needs a limit, because many users can share a
   * large role.
   */
  private static final int CACHE_BYTES_MIN = 256 << 10;

  private final AuthSettings settings;
  private final NavigableMap<String, UserRow> users;
  private final NavigableMap<String, Role> roles;

  /** The permissions by user name, computed at a user's first request. */
  private final Map<String, Permissions> permissionsByUser = new ConcurrentHashMap<>();

  private final AtomicLong cachedBytes = new AtomicLong();

  /** Computed on demand; negative before. */
  private volatile long heapBytes = -1;

  private AuthState(
      AuthSettings settings,
      NavigableMap<String, UserRow> users,
      NavigableMap<String, Role> roles) {
    this.settings = settings;
    this.users = users;
    this.roles = roles;
  }

  /** Creates a state from the users and roles of a followed cluster. */
  public static AuthState of(FollowedAuth followed) {
    NavigableMap<String, UserRow> users = new TreeMap<>();
    followed.getUsersList().forEach(row -> users.put(row.getUser().getName().toStringUtf8(), row));
    NavigableMap<String, Role> roles = new TreeMap<>();
    followed.getRolesList().forEach(role -> roles.put(role.getName().toStringUtf8(), role));
    return new AuthState(followed.getSettings(), users, roles);
  }

  public FollowedAuth toFollowed() {
    return FollowedAuth.newBuilder()
        .setSettings(settings)
        .addAllUsers(users.values())
        .addAllRoles(roles.values())
        .build();
  }

  /** Creates a state from its rows. The maps are copied. */
  public static AuthState of(
      AuthSettings settings, SortedMap<String, UserRow> users, SortedMap<String, Role> roles) {
    return new AuthState(settings, new TreeMap<>(users), new TreeMap<>(roles));
  }

  public boolean enabled() {
    return settings.getEnabled();
  }

  public long revision() {
    return settings.getRevision();
  }

  public AuthSettings settings() {
    return settings;
  }

  public SortedMap<String, UserRow> users() {
    return Collections.unmodifiableSortedMap(users);
  }

  public SortedMap<String, Role> roles() {
    return Collections.unmodifiableSortedMap(roles);
  }

  public Optional<User> user(String name) {
    return Optional.ofNullable(users.get(name)).map(UserRow::getUser);
  }

  public Optional<Role> role(String name) {
    return Optional.ofNullable(roles.get(name));
  }

  /**
   * Returns whether a caller's authentication is still valid. It becomes invalid when the user is deleted, the password
   * changes, or authentication is disabled. Permissions are checked separately, against the current roles.
   */
  public boolean trusts(Caller caller) {
    UserRow row = users.get(caller.getUser());
    return row != null
        && caller.getAuthRevision() >= row.getTrustedFrom()
        && caller.getAuthRevision() >= settings.getTrustedFrom();
  }

  /** Returns the estimated heap size of the users and roles. */
  public long heapBytes() {
    if (heapBytes < 0) {
      heapBytes =
          users.values().stream().mapToLong(AuthState::userBytes).sum()
              + roles.values().stream().mapToLong(AuthState::roleBytes).sum();
    }
    return heapBytes;
  }

  static long userBytes(UserRow row) {
    return heapBytes(row, row.getUser().getRolesCount());
  }

  static long roleBytes(Role role) {
    return heapBytes(role, role.getKeyPermissionCount());
  }

  /** Returns the estimated heap size of one row. Names are in memory as bytes and as text. */
  public static long heapBytes(Message row, int elements) {
    return ROW_BYTES + 2L * row.getSerializedSize() + (long) ELEMENT_BYTES * elements;
  }

  Permissions permissionsOf(String user) {
    Permissions cached = permissionsByUser.get(user);
    if (cached != null) {
      return cached;
    }
    Permissions computed =
        Permissions.of(users.getOrDefault(user, UserRow.getDefaultInstance()), this);
    long bytes = ROW_BYTES + (long) ELEMENT_BYTES * computed.ranges();
    if (cachedBytes.addAndGet(bytes) > CACHE_BYTES_MIN + heapBytes()) {
      permissionsByUser.clear();
      cachedBytes.set(bytes);
    }
    permissionsByUser.put(user, computed);
    return computed;
  }

  /**
   * Returns this state as an import from etcd needs it: it trusts only callers of the current auth revision, because etcd doesn't
   * record when a password has changed.
   */
  public AuthState asImported() {
    if (revision() == INITIAL.revision()) {
      return this; // A new member that replays etcd's whole log must reach the same state.
    }
    TreeMap<String, UserRow> imported = new TreeMap<>(users);
    imported.replaceAll((name, row) ->
        row.getTrustedFrom() == 0 ? row : row.toBuilder().clearTrustedFrom().build());
    return new AuthState(settings.toBuilder().setTrustedFrom(revision()).build(), imported, roles);
  }

  AuthState withEnabled() {
    return new AuthState(settings.toBuilder().setEnabled(true).build(), users, roles);
  }

  /** Disables authentication and invalidates the authentication of all callers. */
  AuthState withDisabled() {
    AuthSettings next =
        AuthSettings.newBuilder()
            .setRevision(revision() + 1)
            .setTrustedFrom(revision() + 1)
            .build();
    return new AuthState(next, users, roles);
  }

  AuthState withUser(UserRow row) {
    return withUsers(next -> next.put(row.getUser().getName().toStringUtf8(), row));
  }

  AuthState withoutUser(String name) {
    return withUsers(next -> next.remove(name));
  }

  private AuthState withUsers(Consumer<TreeMap<String, UserRow>> change) {
    TreeMap<String, UserRow> next = new TreeMap<>(users);
    change.accept(next);
    return new AuthState(nextSettings(), next, roles);
  }

  AuthState withRole(Role role) {
    TreeMap<String, Role> next = new TreeMap<>(roles);
    next.put(role.getName().toStringUtf8(), role);
    return new AuthState(nextSettings(), users, next);
  }

  /** Removes a role and revokes it from all users. */
  AuthState withoutRole(String name) {
    TreeMap<String, Role> nextRoles = new TreeMap<>(roles);
    nextRoles.remove(name);
    TreeMap<String, UserRow> nextUsers = new TreeMap<>(users);
    nextUsers.replaceAll((user, row) -> withoutRole(row, name));
    return new AuthState(nextSettings(), nextUsers, nextRoles);
  }

  /** Returns a user's row with the given role removed; the same object if the user doesn't have this role. */
  static UserRow withoutRole(UserRow row, String role) {
    User user = row.getUser();
    if (!user.getRolesList().contains(role)) {
      return row;
    }
    User.Builder without = user.toBuilder().clearRoles();
    user.getRolesList().stream().filter(name -> !name.equals(role)).forEach(without::addRoles);
    return row.toBuilder().setUser(without).build();
  }

  static ByteString bytes(String name) {
    return ByteString.copyFromUtf8(name);
  }

  private AuthSettings nextSettings() {
    return settings.toBuilder().setRevision(revision() + 1).build();
  }
}
