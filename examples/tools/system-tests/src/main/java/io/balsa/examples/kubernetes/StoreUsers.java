package io.balsa.examples.kubernetes;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthGrpc.AuthBlockingStub;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.AuthRoleGrantPermissionRequest;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.UserAddOptions;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.FreePorts;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.util.List;

/** The users of the store, which are identified by the common names of their certificates. Stateless. */
final class StoreUsers {
  static final String ROOT = "root";
  static final String API_SERVER = "kube-apiserver";

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private StoreUsers() {}

  /** Enables authentication, unless it is enabled already. The API server can then access only its own keys. */
  static void create(ClusterMember member, SslContext root) {
    List<String> endpoint = List.of(FreePorts.HOST + ":" + member.clientPort());
    try (StoreClient client = StoreClient.builder(endpoint).tls(root).timeout(TIMEOUT).build()) {
      AuthBlockingStub auth = client.auth();
      if (!auth.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled()) {
        enable(auth);
      }
    }
  }

  /** Like {@link #create}, for a new store. Also works with etcd 3.4, which doesn't report the status. */
  static void enable(AuthBlockingStub auth) {
    addUser(auth, ROOT);
    addUser(auth, API_SERVER);
    grant(auth, KeySpan.ofPrefix("/registry/"));
    grant(auth, KeySpan.of("compact_rev_key"));
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /** Adds a user without a password, and a role with the same name. */
  private static void addUser(AuthBlockingStub auth, String name) {
    unlessItExists(() -> auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build()));
    UserAddOptions withoutPassword = UserAddOptions.newBuilder().setNoPassword(true).build();
    unlessItExists(() ->
        auth.userAdd(
            AuthUserAddRequest.newBuilder().setName(name).setOptions(withoutPassword).build()));
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
  }

  /**
   * Runs a call that creates something, and ignores the error that it already exists. An interrupted start may have made the same
   * call.
   */
  private static void unlessItExists(Runnable call) {
    try {
      call.run();
    } catch (StatusRuntimeException e) {
      if (!String.valueOf(e.getMessage()).contains("already exists")) {
        throw e;
      }
    }
  }

  private static void grant(AuthBlockingStub auth, KeySpan keys) {
    Permission.Builder permission =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(keys.key())
            .setRangeEnd(keys.end());
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(API_SERVER)
            .setPerm(permission)
            .build());
  }
}
