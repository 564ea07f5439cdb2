package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthRoleDeleteRequest;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthRoleListRequest;
import io.balsa.kv.proto.AuthRoleRevokePermissionRequest;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.UserAddOptions;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Users, roles and tokens, through the client port of a single member. */
@Timeout(120)
@Tag("slow")
final class AuthTest {
  @TempDir private Path dir;
  private Cluster cluster;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    cluster = TestClusters.start(dir, 1);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(0).clientPort())
            .usePlaintext()
            .build();
  }

  @AfterEach
  void stop() throws Exception {
    assertThat(channel.shutdownNow().awaitTermination(20, TimeUnit.SECONDS)).isTrue();
    cluster.close();
  }

  private AuthClient anonymous() {
    return new AuthClient(channel);
  }

  private AuthClient enableAuth() {
    return anonymous().enableAuth();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  private static RangeRequest get(String key) {
    return RangeRequest.newBuilder().setKey(bytes(key)).build();
  }

  private static void assertFails(ThrowingCallable call, KvError error) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            failure -> {
              assertThat(failure.getStatus().getDescription()).isEqualTo(error.text());
              assertThat(failure.getStatus().getCode().value()).isEqualTo(error.code().number());
            });
  }

  @Test
  void disabledAuthIgnoresTokensAndRejectsLogins() {
    anonymous().kv().put(put("a", "1"));
    assertThat(anonymous().withToken("whatever").kv().range(get("a")).getCount()).isEqualTo(1);
    assertFails(() -> anonymous().logIn("root", "x"), KvError.AUTH_NOT_ENABLED);
    assertFails(
        () -> anonymous().auth().authEnable(AuthEnableRequest.getDefaultInstance()),
        KvError.ROOT_USER_NOT_EXIST);
    anonymous().addUser("root");
    assertFails(
        () -> anonymous().auth().authEnable(AuthEnableRequest.getDefaultInstance()),
        KvError.ROOT_ROLE_NOT_GRANTED);
  }

  @Test
  void wrongPasswordsAndInvalidTokensAreRejected() {
    enableAuth();
    assertFails(() -> anonymous().logIn("ada", "wrong"), KvError.AUTH_FAILED);
    assertFails(() -> anonymous().logIn("eve", "pw-eve"), KvError.AUTH_FAILED);
    String token = anonymous().logIn("ada", "pw-ada");
    assertThat(anonymous().logIn("ada", "pw-ada")).isNotEqualTo(token);
    AuthClient ada = anonymous().withToken(token);
    ada.kv().put(put("ada/x", "1"));
    assertThat(anonymous().withHeader("authorization", token).kv().range(get("ada/x")).getCount())
        .isEqualTo(1);
    assertThat(
            anonymous()
                .withHeader("authorization", "Bearer " + token)
                .kv()
                .range(get("ada/x"))
                .getCount())
        .isEqualTo(1);
    assertFails(() -> anonymous().kv().range(get("ada/x")), KvError.USER_EMPTY);
    for (String wrong : new String[] {"", "x", "x.1", "." + Long.MAX_VALUE, token + "1", "a.b.c"}) {
      String invalid = wrong.equals(token + "1") ? "x" + wrong : wrong;
      assertFails(
          () -> anonymous().withToken(invalid).kv().range(get("ada/x")),
          KvError.INVALID_AUTH_TOKEN);
    }
  }

  @Test
  void callsThatNeedNoTokenRejectInvalidOnes() {
    enableAuth();
    AuthClient expired = anonymous().withToken("x.1");
    assertThat(anonymous().auth().authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled())
        .isTrue();
    assertFails(
        () -> expired.auth().authStatus(AuthStatusRequest.getDefaultInstance()),
        KvError.INVALID_AUTH_TOKEN);
    TxnRequest empty = TxnRequest.getDefaultInstance();
    TxnResponse response = anonymous().kv().txn(empty);
    assertThat(response.getSucceeded()).isTrue();
    assertThat(response.getHeader().getRevision()).isPositive();
    assertFails(() -> expired.kv().txn(empty), KvError.INVALID_AUTH_TOKEN);
    RequestOp look = RequestOp.newBuilder().setRequestRange(get("shared")).build();
    assertFails(
        () -> anonymous().kv().txn(TxnRequest.newBuilder().addSuccess(look).build()),
        KvError.USER_EMPTY);
  }

  @Test
  void rolePermissionsLimitReadsAndWrites() {
    AuthClient root = enableAuth();
    AuthClient ada = anonymous().as("ada");
    root.kv().put(put("shared", "s"));
    root.kv().put(put("secret", "s"));
    ada.kv().put(put("ada/x", "1"));
    assertThat(ada.kv().range(get("shared")).getCount()).isEqualTo(1);
    assertThat(
            ada.kv()
                .range(
                    get("ada/").toBuilder()
                        .setRangeEnd(bytes("ada0"))
                        .setSerializable(true)
                        .build())
                .getCount())
        .isEqualTo(1);
    assertDenied(() -> ada.kv().range(get("secret")));
    assertDenied(() -> ada.kv().range(get("secret").toBuilder().setSerializable(true).build()));
    assertDenied(() -> ada.kv().range(get("ada/").toBuilder().setRangeEnd(bytes("\0")).build()));
    assertDenied(() -> ada.kv().put(put("shared", "mine")));
    assertDenied(() ->
        ada.kv().deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("shared")).build()));
    assertDenied(() -> ada.kv().compact(CompactionRequest.newBuilder().setRevision(2).build()));
    assertThat(root.kv().range(get("shared")).getKvs(0).getValue()).isEqualTo(bytes("s"));
  }

  private static void assertDenied(ThrowingCallable call) {
    assertFails(call, KvError.PERMISSION_DENIED);
  }

  @Test
  void txnIsDeniedIfAnyOperationIsForbidden() {
    AuthClient root = enableAuth();
    root.kv().put(put("secret", "s"));
    AuthClient ada = anonymous().as("ada");
    RequestOp look = RequestOp.newBuilder().setRequestRange(get("secret")).build();
    RequestOp write = RequestOp.newBuilder().setRequestPut(put("ada/x", "1")).build();
    TxnRequest nested =
        TxnRequest.newBuilder()
            .addFailure(
                RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addFailure(look)))
            .build();
    assertDenied(() -> ada.kv().txn(TxnRequest.newBuilder().addSuccess(look).build()));
    assertDenied(() ->
        ada.kv()
            .txn(
                TxnRequest.newBuilder()
                    .addSuccess(write)
                    .addSuccess(RequestOp.newBuilder().setRequestTxn(nested))
                    .build()));
    assertDenied(() ->
        ada.kv()
            .txn(
                TxnRequest.newBuilder()
                    .addCompare(Compare.newBuilder().setKey(bytes("secret")))
                    .build()));
    assertThat(root.kv().range(get("ada/x")).getCount()).isZero();
    TxnResponse allowed = ada.kv().txn(TxnRequest.newBuilder().addSuccess(write).build());
    assertThat(allowed.getSucceeded()).isTrue();
  }

  @Test
  void roleChangesApplyImmediatelyToExistingTokens() {
    AuthClient root = enableAuth();
    AuthClient ada = anonymous().as("ada");
    assertDenied(() -> ada.kv().put(put("shared", "1")));
    root.grant("hers", Permission.Type.READWRITE, "shared", "");
    ada.kv().put(put("shared", "1"));
    root.auth()
        .roleRevokePermission(
            AuthRoleRevokePermissionRequest.newBuilder()
                .setRole("hers")
                .setKey(bytes("shared"))
                .build());
    assertDenied(() -> ada.kv().put(put("shared", "2")));
    ada.kv().put(put("ada/x", "1"));
    root.revokeRole("ada", "hers");
    assertDenied(() -> ada.kv().put(put("ada/x", "2")));
    root.grantRole("ada", "root");
    ada.kv().put(put("anything", "1"));
    root.auth().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole("hers").build());
    assertThat(
            root.auth()
                .userGet(AuthUserGetRequest.newBuilder().setName("ada").build())
                .getRolesList())
        .containsExactly("root");
  }

  @Test
  void repeatedFailuresAreAnsweredLateWhetherOrNotTheUserExists() {
    enableAuth();
    for (String user : List.of("ada", "eve")) {
      assertFails(() -> anonymous().logIn(user, "wrong"), KvError.AUTH_FAILED);
      long start = System.nanoTime();
      assertFails(() -> anonymous().logIn(user, "wrong"), KvError.AUTH_FAILED);
      assertThat(System.nanoTime() - start).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(900));
    }
    assertThat(anonymous().logIn("ada", "pw-ada")).isNotEmpty();
  }

  @Test
  void passwordChangeWithoutPlainTextNeverSetsTheEmptyPassword() {
    AuthClient root = enableAuth();
    var change = AuthUserChangePasswordRequest.newBuilder().setName("ada");
    String hash =
        Base64.getEncoder().encodeToString(BCrypt.withDefaults().hash(4, "new".toCharArray()));

    root.auth().userChangePassword(change.setHashedPassword(hash).build());
    assertFails(() -> anonymous().logIn("ada", ""), KvError.AUTH_FAILED);
    assertThat(anonymous().logIn("ada", "new")).isNotEmpty();

    root.auth().userChangePassword(change.clearHashedPassword().build());
    assertFails(() -> anonymous().logIn("ada", ""), KvError.AUTH_FAILED);
    assertFails(
        () -> root.auth().userChangePassword(change.setHashedPassword("?").build()),
        KvError.NO_PASSWORD_USER);
  }

  @Test
  void passwordChangeUserDeletionAndAuthDisableInvalidateTokens() {
    AuthClient root = enableAuth();
    AuthClient ada = anonymous().as("ada");
    root.auth()
        .userChangePassword(
            AuthUserChangePasswordRequest.newBuilder().setName("ada").setPassword("new").build());
    assertFails(() -> ada.kv().range(get("ada/x")), KvError.INVALID_AUTH_TOKEN);
    assertFails(() -> anonymous().as("ada"), KvError.AUTH_FAILED);
    AuthClient again = anonymous().withToken(anonymous().logIn("ada", "new"));
    assertThat(again.kv().range(get("ada/x")).getCount()).isZero();
    root.auth().userDelete(AuthUserDeleteRequest.newBuilder().setName("ada").build());
    root.addUser("ada");
    assertFails(() -> again.kv().range(get("ada/x")), KvError.INVALID_AUTH_TOKEN);
    assertFails(
        () -> root.auth().userDelete(AuthUserDeleteRequest.newBuilder().setName("root").build()),
        KvError.INVALID_AUTH_MANAGEMENT);
    assertThat(root.auth().authDisable(AuthDisableRequest.getDefaultInstance()).hasHeader())
        .isTrue();
    anonymous().kv().put(put("free", "1"));
    assertThat(anonymous().auth().authEnable(AuthEnableRequest.getDefaultInstance()).hasHeader())
        .isTrue();
    assertFails(() -> root.kv().range(get("free")), KvError.INVALID_AUTH_TOKEN);
  }

  @Test
  void usersSeeOnlyTheirOwnAccountAndRoles() {
    AuthClient root = enableAuth();
    AuthClient ada = anonymous().as("ada");
    assertThat(root.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList())
        .containsExactly("ada", "root");
    assertThat(root.auth().roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList())
        .containsExactly("hers");
    assertDenied(() -> ada.auth().userList(AuthUserListRequest.getDefaultInstance()));
    assertDenied(() -> ada.auth().roleList(AuthRoleListRequest.getDefaultInstance()));
    assertDenied(() -> ada.auth().userGet(AuthUserGetRequest.newBuilder().setName("root").build()));
    assertDenied(() -> ada.auth().roleGet(AuthRoleGetRequest.newBuilder().setRole("root").build()));
    assertDenied(() -> ada.addUser("eve"));
    assertDenied(() -> ada.grantRole("ada", "root"));
    assertThat(
            ada.auth()
                .userGet(AuthUserGetRequest.newBuilder().setName("ada").build())
                .getRolesList())
        .containsExactly("hers");
    assertThat(
            ada.auth()
                .roleGet(AuthRoleGetRequest.newBuilder().setRole("hers").build())
                .getPermList())
        .hasSize(2);
    root.addRole("root");
    assertThat(
            root.auth()
                .roleGet(AuthRoleGetRequest.newBuilder().setRole("root").build())
                .getPermList())
        .singleElement()
        .satisfies(all -> {
          assertThat(all.getPermType()).isEqualTo(Permission.Type.READWRITE);
          assertThat(all.getKey()).isEmpty();
          assertThat(all.getRangeEnd()).isEqualTo(bytes("\0"));
        });
    assertFails(
        () -> root.auth().userGet(AuthUserGetRequest.newBuilder().setName("x").build()),
        KvError.USER_NOT_FOUND);
    assertThat(anonymous().auth().authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled())
        .isTrue();
  }

  @Test
  void userWithoutPasswordCannotLogIn() {
    AuthClient root = enableAuth();
    root.auth()
        .userAdd(
            AuthUserAddRequest.newBuilder()
                .setName("cert")
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build());
    assertFails(() -> anonymous().logIn("cert", ""), KvError.AUTH_FAILED);
  }

  @Test
  void statusRequiresLoginAndMaintenanceRequiresRoot() {
    AuthClient root = enableAuth();
    AuthClient ada = anonymous().as("ada");
    StatusRequest status = StatusRequest.getDefaultInstance();
    assertFails(() -> anonymous().maintenance().status(status), KvError.USER_EMPTY);
    assertFails(
        () -> anonymous().members().memberList(MemberListRequest.getDefaultInstance()),
        KvError.USER_EMPTY);
    assertThat(ada.maintenance().status(status).getVersion()).isNotEmpty();
    assertThat(ada.members().memberList(MemberListRequest.getDefaultInstance()).getMembersCount())
        .isEqualTo(1);
    assertThat(ada.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList())
        .isEmpty();
    assertDenied(() ->
        ada.maintenance()
            .alarm(
                AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.DEACTIVATE).build()));
    assertDenied(() -> ada.maintenance().hashKV(HashKVRequest.getDefaultInstance()));
    assertDenied(() -> ada.maintenance().defragment(DefragmentRequest.getDefaultInstance()));
    assertDenied(() -> ada.maintenance().moveLeader(MoveLeaderRequest.getDefaultInstance()));
    assertThat(root.maintenance().hashKV(HashKVRequest.getDefaultInstance()).hasHeader()).isTrue();
    HealthCheckResponse health =
        HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance());
    assertThat(health.getStatus()).isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
  }

  @Test
  void leaseAccessRequiresPermissionForItsKeys() throws Exception {
    AuthClient root = enableAuth();
    AuthClient ada = anonymous().as("ada");
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build();
    assertFails(() -> anonymous().lease().leaseGrant(grant), KvError.USER_EMPTY);
    assertThat(ada.lease().leaseGrant(grant).getID()).isEqualTo(7);
    assertThat(ada.lease().leaseGrant(grant.toBuilder().setID(0).build()).getID()).isPositive();
    assertThat(renew(ada)).isEqualTo(600);
    ada.kv().put(put("ada/x", "1").toBuilder().setLease(7).build());
    LeaseTimeToLiveRequest keys =
        LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build();
    assertThat(ada.lease().leaseTimeToLive(keys).getKeysList()).containsExactly(bytes("ada/x"));
    assertThat(ada.lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesCount())
        .isEqualTo(2);
    assertThat(renew(ada)).isEqualTo(600);

    root.kv().put(put("secret", "1").toBuilder().setLease(7).build());
    assertDenied(() -> ada.lease().leaseTimeToLive(keys));
    assertDenied(() -> ada.lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
    assertDenied(() -> ada.kv().put(put("ada/y", "1").toBuilder().setLease(7).build()));
    assertDenied(() -> ada.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build()));
    assertDenied(() -> renew(ada));
    assertThat(renew(root)).isEqualTo(600);
    assertThat(ada.lease().leaseTimeToLive(keys.toBuilder().setKeys(false).build()).getGrantedTTL())
        .isEqualTo(600);
    assertThat(root.lease().leaseTimeToLive(keys).getKeysCount()).isEqualTo(2);
    root.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build());
    assertThat(ada.kv().range(get("ada/x")).getCount()).isZero();
  }

  private static long renew(AuthClient client) throws InterruptedException {
    BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(client.channel()).leaseKeepAlive(into(received));
    requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
    Object first = received.poll(20, TimeUnit.SECONDS);
    if (first instanceof StatusRuntimeException failure) {
      throw failure;
    }
    requests.onCompleted();
    assertThat(first).isInstanceOf(LeaseKeepAliveResponse.class);
    return ((LeaseKeepAliveResponse) first).getTTL();
  }

  private static <T> StreamObserver<T> into(BlockingQueue<Object> received) {
    return new StreamObserver<>() {
      @Override
      public void onNext(T value) {
        received.add(value);
      }

      @Override
      public void onError(Throwable failure) {
        received.add(failure);
      }

      @Override
      public void onCompleted() {
        received.add("completed");
      }
    };
  }

  @Test
  void permissionsAreCheckedForEachWatchOfStream() throws Exception {
    AuthClient root = enableAuth();
    BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> ada =
        WatchGrpc.newStub(anonymous().as("ada").channel()).watch(into(received));
    ada.onNext(watch("secret", ""));
    assertWatchRejected(
        received, "rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    ada.onNext(watch("shared", "\0"));
    assertWatchRejected(
        received, "rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    ada.onNext(watch("ada/", "ada0"));
    assertThat(next(received).getCanceled()).isFalse();
    root.kv().put(put("secret", "1"));
    root.kv().put(put("ada/x", "1"));
    assertThat(next(received).getEvents(0).getKv().getKey()).isEqualTo(bytes("ada/x"));

    root.auth().userDelete(AuthUserDeleteRequest.newBuilder().setName("ada").build());
    ada.onNext(watch("ada/", "ada0"));
    assertThat(next(received).getCancelReason()).as("the open watch").endsWith("permission denied");
    assertWatchRejected(
        received, "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token");
    ada.onCompleted();

    BlockingQueue<Object> anonymousResponses = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> anonymousWatch =
        WatchGrpc.newStub(channel).watch(into(anonymousResponses));
    anonymousWatch.onNext(watch("shared", ""));
    assertWatchRejected(
        anonymousResponses,
        "rpc error: code = InvalidArgument desc = etcdserver: user name is empty");
    anonymousWatch.onCompleted();
  }

  private static WatchRequest watch(String key, String end) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)))
        .build();
  }

  private static void assertWatchRejected(BlockingQueue<Object> received, String reason)
      throws InterruptedException {
    WatchResponse response = next(received);
    assertThat(response.getCreated()).isTrue();
    assertThat(response.getCanceled()).isTrue();
    assertThat(response.getWatchId()).isEqualTo(-1);
    assertThat(response.getCancelReason()).isEqualTo(reason);
  }

  private static WatchResponse next(BlockingQueue<Object> received) throws InterruptedException {
    Object next = received.poll(20, TimeUnit.SECONDS);
    assertThat(next).isInstanceOf(WatchResponse.class);
    return (WatchResponse) next;
  }

  @Test
  void usersSurviveCleanRestartButTokensDoNot() throws Exception {
    AuthClient root = enableAuth();
    root.kv().put(put("shared", "1"));
    cluster.member(0).stop();
    cluster.member(0).start();
    assertFails(() -> root.kv().range(get("shared")), KvError.INVALID_AUTH_TOKEN);
    assertThat(anonymous().as("ada").kv().range(get("shared")).getCount()).isEqualTo(1);
  }
}
