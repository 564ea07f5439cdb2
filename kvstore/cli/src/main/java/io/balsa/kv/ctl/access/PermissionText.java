package io.balsa.kv.ctl.access;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.Permission;
import java.util.List;
import java.util.stream.Collectors;

/** Describes the permissions of a role. Stateless. */
final class PermissionText {

  private PermissionText() {}

  /** Lists the key ranges that a role may read and write, on several lines and without a final line break. */
  static String of(String role, List<Permission> permissions) {
    boolean isRoot = role.equals("root") && permissions.isEmpty();
    List<Permission> shown =
        isRoot
            ? List.of(
                Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setRangeEnd(KeySpan.ZERO)
                    .build())
            : permissions;
    return "Role "
        + UserText.line(role)
        + "\nKV Read:"
        + list(shown, Permission.Type.READ)
        + "\nKV Write:"
        + list(shown, Permission.Type.WRITE);
  }

  private static String list(List<Permission> permissions, Permission.Type type) {
    return permissions.stream()
        .filter(permission ->
            permission.getPermType() == type
                || permission.getPermType() == Permission.Type.READWRITE)
        .map(permission -> "\n\t" + range(permission))
        .collect(Collectors.joining());
  }

  /** The lowest key, which begins the range of all keys, stays a zero byte as in etcdctl. */
  private static String text(ByteString key) {
    return key.equals(KeySpan.ZERO) ? "\0" : UserText.line(ByteText.decode(key));
  }

  private static String range(Permission permission) {
    String key = text(permission.getKey());
    ByteString end = permission.getRangeEnd();
    if (end.isEmpty()) {
      return key;
    }
    String prefix =
        !key.isEmpty() && KeySpan.ofPrefix(permission.getKey()).end().equals(end)
            ? " (prefix " + key + ")"
            : "";
    return "["
        + key
        + (end.equals(KeySpan.ZERO) ? ", <open ended>" : ", " + text(end) + ")")
        + prefix;
  }
}
