package io.balsa.kv.maintenance;

import static io.balsa.kv.state.KvFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthRoleDeleteRequest;
import io.balsa.kv.proto.AuthRoleRevokePermissionRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserRevokeRoleRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.state.RandomRequests;
import io.balsa.kv.state.auth.AuthCommandBuilders;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/** Sends random requests of all kinds that etcd logs, with valid, outdated and missing tokens. Many are refused. */
final class RandomEtcdWrites extends RandomRequests {
  private static final String PASSWORD = "secret";

  private final Channel etcd;
  private final Map<String, StoreClient> sessions = new HashMap<>();
  private long revision = 1;

  /**
   * Whether an alarm is active. Only root sends requests then, because the translation of etcd's log refuses some requests of
   * other users.
   */
  private boolean hasAlarm;

  RandomEtcdWrites(RandomGenerator random, Channel etcd) {
    super(random, 5);
    this.etcd = etcd;
  }

  @Override
  public ByteString key() {
    return bytes("k" + random.nextInt(10));
  }

  @Override
  protected ByteString value() {
    return random.nextBoolean() ? COMMON_VALUE : bytes("v".repeat(random.nextInt(900)));
  }

  @Override
  protected long lease() {
    return 1 + random.nextInt(4);
  }

  void setUpUsers() {
    AuthGrpc.AuthBlockingStub auth = logIn("root").auth();
    for (String name : List.of("root", "u0", "u1")) {
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      auth.roleAdd(AuthCommandBuilders.roleAdd(name).getRoleAdd());
      auth.userGrantRole(AuthCommandBuilders.grantRole(name, name).getUserGrantRole());
      auth.roleGrantPermission(
          AuthCommandBuilders.grant(name, Permission.Type.READWRITE, "k", "k6")
              .getRoleGrantPermission());
    }
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /** Returns etcd's checksum after the requests. Ends with a put, with which etcd 3.4 saves its consistent index. */
  int send(int requests) {
    for (int i = 0; i < requests; i++) {
      try {
        var _ = random.nextInt(10) == 0 ? changeUsers() : changeData();
      } catch (StatusRuntimeException refusal) {
        assertThat(refusal.getStatus().getCode())
            .as("%s", refusal)
            .isNotEqualTo(Status.Code.UNAVAILABLE);
      }
    }
    StoreClient root = logIn("root");
    root.maintenance().alarm(noSpace(false));
    root.put("last", "").join();
    return root.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHash();
  }

  Path saveDatabase(Path file) throws IOException {
    try (OutputStream out = Files.newOutputStream(file)) {
      var parts = logIn("root").maintenance().snapshot(SnapshotRequest.getDefaultInstance());
      while (parts.hasNext()) {
        parts.next().getBlob().writeTo(out);
      }
    }
    return file;
  }

  private Message changeData() {
    boolean isRoot = hasAlarm || random.nextInt(3) == 0;
    String user = isRoot ? "root" : name();
    StoreClient client =
        !isRoot && random.nextBoolean() && sessions.containsKey(user)
            ? sessions.get(user)
            : logIn(user);
    return switch (random.nextInt(14)) {
      case 0 -> client.kv().deleteRange(delete());
      case 1, 2, 3 ->
          client
              .kv()
              .txn(isRoot ? withPut(txn(revision, 1)) : withPut(TxnRequest.getDefaultInstance()));
      case 4, 5 ->
          client
              .leases()
              .leaseGrant(
                  LeaseGrantRequest.newBuilder()
                      .setID(lease())
                      .setTTL(3600 + random.nextInt(9))
                      .build());
      case 6 -> client.leases().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease()).build());
      case 7 -> logIn("root").maintenance().alarm(noSpace(random.nextInt(6) == 0));
      case 8 ->
          client
              .kv()
              .compact(
                  CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
      default -> {
        PutResponse response = client.kv().put(put());
        revision = response.getHeader().getRevision();
        yield response;
      }
    };
  }

  /** Adds a put at the top level, so that all etcd releases refuse the transaction during a NOSPACE alarm. */
  private TxnRequest withPut(TxnRequest txn) {
    return txn.toBuilder()
        .addSuccess(RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key())))
        .build();
  }

  private Message changeUsers() {
    AuthGrpc.AuthBlockingStub auth =
        logIn(!hasAlarm && random.nextInt(5) == 0 ? name() : "root").auth();
    String name = name();
    return switch (random.nextInt(16)) {
      case 0 -> auth.authDisable(AuthDisableRequest.getDefaultInstance());
      case 1 ->
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      case 2 -> auth.userDelete(AuthUserDeleteRequest.newBuilder().setName(name).build());
      case 3 ->
          auth.userChangePassword(
              AuthUserChangePasswordRequest.newBuilder()
                  .setName(name)
                  .setPassword(PASSWORD)
                  .build());
      case 4, 5 ->
          auth.userGrantRole(AuthCommandBuilders.grantRole(name, name()).getUserGrantRole());
      case 6 ->
          auth.userRevokeRole(
              AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole(name()).build());
      case 7 -> auth.roleAdd(AuthCommandBuilders.roleAdd(name).getRoleAdd());
      case 8 -> auth.roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name).build());
      case 9, 10, 11 ->
          auth.roleGrantPermission(
              AuthCommandBuilders.grant(
                      name, Permission.Type.forNumber(random.nextInt(3)), key().toStringUtf8(), "l")
                  .getRoleGrantPermission());
      case 12 ->
          auth.roleRevokePermission(
              AuthRoleRevokePermissionRequest.newBuilder()
                  .setRole(name)
                  .setKey(key())
                  .setRangeEnd(bytes("l"))
                  .build());
      default -> auth.authEnable(AuthEnableRequest.getDefaultInstance());
    };
  }

  private String name() {
    return "u" + random.nextInt(3);
  }

  private AlarmRequest noSpace(boolean isActive) {
    hasAlarm = isActive;
    return AlarmRequest.newBuilder()
        .setMemberID(1)
        .setAlarm(AlarmType.NOSPACE)
        .setAction(
            isActive ? AlarmRequest.AlarmAction.ACTIVATE : AlarmRequest.AlarmAction.DEACTIVATE)
        .build();
  }

  /** The client has no token if the user doesn't exist or authentication is disabled. */
  private StoreClient logIn(String user) {
    Metadata headers = new Metadata();
    try {
      var request = AuthenticateRequest.newBuilder().setName(user).setPassword(PASSWORD).build();
      headers.put(
          Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
          AuthGrpc.newBlockingStub(etcd).authenticate(request).getToken());
    } catch (StatusRuntimeException refusal) {
      return StoreClient.of(etcd);
    }
    StoreClient client =
        StoreClient.of(
            ClientInterceptors.intercept(etcd, MetadataUtils.newAttachHeadersInterceptor(headers)));
    sessions.put(user, client);
    return client;
  }
}
