package io.balsa.kv.server;

import static io.balsa.kv.server.Jetcd.bytes;
import static io.balsa.kv.server.Jetcd.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.balsa.kv.testkit.cluster.Cluster;
import io.etcd.jetcd.Auth;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.auth.Permission;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** jetcd's Auth API. {@link AuthClusterTest} tests permissions. */
@Timeout(120)
@Tag("slow")
final class JetcdAuthTest {
  @Test
  void usersAndRolesAreCreatedAndDeleted(@TempDir Path dir) throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3);
        Client anyone = Jetcd.connect(cluster)) {
      rolesAndTheirPermissions(anyone.getAuthClient());
      usersAndTheirRoles(anyone.getAuthClient());
      join(anyone.getAuthClient().authEnable());
      try (Client root = as(cluster, "root", "pw")) {
        passwordsChange(cluster, root);
        join(root.getAuthClient().userRevokeRole(bytes("ada"), bytes("hers")));
        join(root.getAuthClient().userDelete(bytes("ada")));
        assertThat(join(root.getAuthClient().userList()).getUsers()).containsExactly("root");
        join(root.getAuthClient().roleDelete(bytes("hers")));
        assertThat(join(root.getAuthClient().roleList()).getRoles()).containsExactly("root");
        join(root.getAuthClient().authDisable());
      }
      assertThat(join(anyone.getAuthClient().userList()).getUsers()).containsExactly("root");
    }
  }

  private static void rolesAndTheirPermissions(Auth auth) throws Exception {
    join(auth.roleAdd(bytes("root")));
    join(auth.roleAdd(bytes("hers")));
    assertThatThrownBy(() -> join(auth.roleAdd(bytes("hers"))))
        .hasStackTraceContaining("role name already exists");
    join(
        auth.roleGrantPermission(bytes("hers"), bytes("a"), bytes("b"), Permission.Type.READWRITE));
    join(auth.roleGrantPermission(bytes("hers"), bytes("x"), bytes("y"), Permission.Type.READ));
    assertThat(join(auth.roleGet(bytes("hers"))).getPermissions())
        .extracting(Permission::getPermType, Permission::getKey, Permission::getRangeEnd)
        .containsExactly(
            tuple(Permission.Type.READWRITE, bytes("a"), bytes("b")),
            tuple(Permission.Type.READ, bytes("x"), bytes("y")));
    join(auth.roleRevokePermission(bytes("hers"), bytes("x"), bytes("y")));
    assertThat(join(auth.roleGet(bytes("hers"))).getPermissions()).hasSize(1);
    assertThat(join(auth.roleList()).getRoles()).containsExactly("hers", "root");
  }

  private static void usersAndTheirRoles(Auth auth) throws Exception {
    join(auth.userAdd(bytes("root"), bytes("pw")));
    join(auth.userGrantRole(bytes("root"), bytes("root")));
    join(auth.userAdd(bytes("ada"), bytes("old")));
    join(auth.userGrantRole(bytes("ada"), bytes("hers")));
    assertThat(join(auth.userGet(bytes("ada"))).getRoles()).containsExactly("hers");
    assertThat(join(auth.userList()).getUsers()).containsExactly("ada", "root");
    assertThatThrownBy(() -> join(auth.userGet(bytes("nobody"))))
        .hasStackTraceContaining("user name not found");
  }

  private static void passwordsChange(Cluster cluster, Client root) throws Exception {
    join(root.getAuthClient().userChangePassword(bytes("ada"), bytes("new")));
    try (Client ada = as(cluster, "ada", "new")) {
      join(ada.getKVClient().put(bytes("a"), bytes("1")));
      assertThatThrownBy(() -> join(ada.getKVClient().put(bytes("x"), bytes("1"))))
          .hasStackTraceContaining("permission denied");
    }
    try (Client stale = as(cluster, "ada", "old")) {
      assertThatThrownBy(() -> join(stale.getKVClient().put(bytes("a"), bytes("1"))))
          .hasStackTraceContaining("authentication failed, invalid user ID or password");
    }
  }

  private static Client as(Cluster cluster, String user, String password) {
    return Client.builder()
        .endpoints(
            cluster.member(0).clientUrl(),
            cluster.member(1).clientUrl(),
            cluster.member(2).clientUrl())
        .user(bytes(user))
        .password(bytes(password))
        .build();
  }
}
