package io.balsa.kv.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import java.util.ArrayList;
import java.util.List;

/** What each RPC requires while authentication is enabled, and a request that needs it. */
final class AccessTable {
  static final ByteString KEY = ByteString.copyFrom("secret", UTF_8);
  static final List<Row> ROWS = new ArrayList<>();

  enum Needs {
    NOTHING,
    /** No token, or a valid one. */
    NO_INVALID_TOKEN,
    /** Any authenticated user. */
    USER,
    /** The root role, or a permission for the keys. */
    PERMISSION
  }

  /** @param method the full name: service/method */
  record Row(String method, Needs needs, Message request) {}

  static {
    Message none = Empty.getDefaultInstance();
    // This message serves for all requests whose first field is a key or a name.
    Message named = RangeRequest.newBuilder().setKey(KEY).build();
    PutRequest put = PutRequest.newBuilder().setKey(KEY).build();
    Message txn =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)).build();
    Message watch =
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build();

    rows("etcdserverpb.KV", Needs.PERMISSION, named, "Range RangeStream Put DeleteRange");
    rows("etcdserverpb.KV", Needs.PERMISSION, txn, "Txn");
    rows("etcdserverpb.KV", Needs.PERMISSION, none, "Compact");
    rows("etcdserverpb.Watch", Needs.PERMISSION, watch, "Watch");
    rows(
        "etcdserverpb.Lease",
        Needs.USER,
        none,
        "LeaseGrant LeaseRevoke LeaseKeepAlive LeaseTimeToLive LeaseLeases");
    rows("v3lockpb.Lock", Needs.PERMISSION, named, "Lock Unlock");
    rows("v3electionpb.Election", Needs.PERMISSION, named, "Campaign Leader Observe");
    rows("v3electionpb.Election", Needs.PERMISSION, none, "Proclaim Resign");
    rows("etcdserverpb.Cluster", Needs.USER, none, "MemberList");
    rows(
        "etcdserverpb.Cluster",
        Needs.PERMISSION,
        none,
        "MemberAdd MemberRemove MemberUpdate MemberPromote");
    rows("etcdserverpb.Maintenance", Needs.USER, none, "Status Alarm");
    rows(
        "etcdserverpb.Maintenance",
        Needs.PERMISSION,
        none,
        "Defragment Hash HashKV Snapshot MoveLeader Downgrade");
    rows("etcdserverpb.Auth", Needs.NOTHING, none, "Authenticate");
    rows("etcdserverpb.Auth", Needs.NO_INVALID_TOKEN, none, "AuthStatus");
    rows("etcdserverpb.Auth", Needs.PERMISSION, none, "AuthEnable AuthDisable UserList RoleList");
    rows(
        "etcdserverpb.Auth",
        Needs.PERMISSION,
        named,
        "UserAdd UserGet UserDelete UserChangePassword UserGrantRole UserRevokeRole");
    rows(
        "etcdserverpb.Auth",
        Needs.PERMISSION,
        named,
        "RoleAdd RoleGet RoleDelete RoleGrantPermission RoleRevokePermission");
    rows("balsa.kv.Admin", Needs.USER, none, "ClusterStatus RevisionAt LogOut");
    rows(
        "balsa.kv.Admin",
        Needs.PERMISSION,
        none,
        "MoveLeader ListKeys ClaimBackup FinalizeUpgrade");
    rows("balsa.kv.Admin", Needs.PERMISSION, named, "KeyHistory");
    rows("balsa.kv.Admin", Needs.NOTHING, none, "PublicStatus LogIn");
    rows("balsa.kv.Admin", Needs.PERMISSION, none, "Diagnostics");
    rows("balsa.kv.Admin", Needs.PERMISSION, none, "SetLimit ListLimits LogLevel");
    rows("balsa.kv.Standby", Needs.PERMISSION, none, "Follow");
    rows("grpc.health.v1.Health", Needs.NOTHING, none, "Check Watch");
    rows("grpc.reflection.v1.ServerReflection", Needs.NOTHING, none, "ServerReflectionInfo");
    rows("grpc.reflection.v1alpha.ServerReflection", Needs.NOTHING, none, "ServerReflectionInfo");
  }

  private AccessTable() {}

  private static void rows(String service, Needs needs, Message request, String methods) {
    for (String method : methods.split(" ", -1)) {
      ROWS.add(new Row(service + "/" + method, needs, request));
    }
  }
}
