package io.balsa.examples.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthGrpc;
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
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.util.concurrent.TimeUnit;

/** The users of the store, which are identified by the common names of their certificates. Stateless. */
final class StoreUsers {
  static final String ROOT = "root";
  static final String API_SERVER = "kube-apiserver";

  private static final long TIMEOUT_SECONDS = 60;

  private StoreUsers() {}

  /** Enables authentication, unless it is enabled already. The API server can then access only its own keys. */
  static void create(ClusterMember member, SslContext root) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(FreePorts.HOST, member.clientPort())
            .sslContext(root)
            .build();
    try {
      AuthBlockingStub auth =
          AuthGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (auth.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled()) {
        return;
      }
      addUser(auth, ROOT);
      addUser(auth, API_SERVER);
      grant(auth, prefix("/registry/"));
      grant(auth, key("compact_rev_key"));
      auth.authEnable(AuthEnableRequest.getDefaultInstance());
    } finally {
      channel.shutdownNow();
    }
  }

  /** Adds a user without a password, and a role with the same name. */
  private static void addUser(AuthBlockingStub auth, String name) {
    unlessItExists(() -> auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build()));
    UserAddOptions withoutPassword = UserAddOptions.newBuilder().setNoPassword(true).build();
    unlessItExists(
        () ->
            auth.userAdd(
                AuthUserAddRequest.newBuilder().setName(name).setOptions(withoutPassword).build()));
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
  }

  /** Runs a call that an interrupted start may have made before. */
  private static void unlessItExists(Runnable call) {
    try {
      call.run();
    } catch (StatusRuntimeException e) {
      if (!String.valueOf(e.getMessage()).contains("already exists")) {
        throw e;
      }
    }
  }

  private static void grant(AuthBlockingStub auth, Permission.Builder keys) {
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(API_SERVER)
            .setPerm(keys.setPermType(Permission.Type.READWRITE))
            .build());
  }

  private static Permission.Builder key(String key) {
    return Permission.newBuilder().setKey(ByteString.copyFromUtf8(key));
  }

  /** @param prefix a prefix that ends in a slash */
  private static Permission.Builder prefix(String prefix) {
    String end = prefix.substring(0, prefix.length() - 1) + (char) ('/' + 1);
    return key(prefix).setRangeEnd(ByteString.copyFromUtf8(end));
  }
}
