package io.balsa.kv.simulator.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.User;
import io.balsa.kv.state.auth.AuthState;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** What a user may do. Shares no code with the store's checks. */
record Rights(User user, AuthState state) {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** A key that sorts after all keys of the simulation. */
  private static final ByteString INFINITY = ByteString.copyFromUtf8("~");

  boolean isRoot() {
    return hasRole(AuthState.ROOT);
  }

  boolean isUser(String name) {
    return user.getName().toStringUtf8().equals(name);
  }

  boolean hasRole(String name) {
    return user.getRolesList().contains(name);
  }

  boolean reads(KeySpan keys) {
    return isRoot() || covers(grantedExcept(Permission.Type.WRITE), keys);
  }

  boolean writes(KeySpan keys) {
    return isRoot() || covers(grantedExcept(Permission.Type.READ), keys);
  }

  private List<KeySpan> grantedExcept(Permission.Type useless) {
    return user.getRolesList().stream()
        .flatMap(role -> state.role(role).stream())
        .flatMap(role -> role.getKeyPermissionList().stream())
        .filter(permission -> permission.getPermType() != useless)
        .map(permission -> new KeySpan(permission.getKey(), permission.getRangeEnd()))
        .toList();
  }

  /**
   * Returns whether the granted ranges cover all the keys. It suffices to test the first key and the end of each granted range,
   * because a gap can only begin there.
   */
  private static boolean covers(List<KeySpan> granted, KeySpan keys) {
    return Stream.concat(Stream.of(keys.key()), granted.stream().map(Rights::end))
        .filter(key -> contains(keys, key))
        .allMatch(key -> granted.stream().anyMatch(span -> contains(span, key)));
  }

  private static boolean contains(KeySpan span, ByteString key) {
    return ORDER.compare(span.key(), key) <= 0 && ORDER.compare(key, end(span)) < 0;
  }

  private static ByteString end(KeySpan span) {
    if (span.end().isEmpty()) {
      return span.key().concat(KeySpan.ZERO);
    }
    return span.end().equals(KeySpan.ZERO) ? INFINITY : span.end();
  }
}
