package io.balsa.kv.server;

import static io.balsa.kv.server.AccessTable.KEY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.admin.LogOutRequest;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.LeaderKey;
import io.balsa.kv.proto.election.LeaderResponse;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.server.AccessTable.Needs;
import io.balsa.kv.server.AccessTable.Row;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls that were opened while their client had access, and are continued after it has lost the access. */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // Each test calls start() with its own settings.
@Tag("slow")
final class AccessTableTest {
  private static final String WATCH = "etcdserverpb.Watch/Watch";
  private static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";
  private static final WatchRequest CREATE_WATCH =
      WatchRequest.newBuilder()
          .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
          .build();
  private static final WatchResponse WATCH_RESPONSE = WatchResponse.getDefaultInstance();

  /** Matches etcd's errors for a client without access. */
  private static final String REFUSAL =
      "(?s).*etcdserver: (user name is empty|invalid auth token|permission denied|revision of auth store is old).*";

  /** How the client loses its access. */
  enum Loss {
    AUTHENTICATION_ENABLED,
    USER_DELETED,
    PASSWORD_CHANGED,
    ROLE_REVOKED,
    LOGGED_OUT,
    TOKEN_EXPIRED;

    boolean affects(Needs needs) {
      return switch (needs) {
        case NOTHING -> false;
        case NO_INVALID_TOKEN -> this != AUTHENTICATION_ENABLED && this != ROLE_REVOKED;
        case USER -> this != ROLE_REVOKED;
        case PERMISSION -> true;
      };
    }
  }

  @TempDir private Path dir;
  private Cluster cluster;
  private ManagedChannel channel;
  private AuthClient anonymous;

  /** An administrator who is about to lose the access, and the token, which is empty without authentication. */
  private AuthClient client;

  private String token = "";

  private String jwt(String ttl) throws Exception {
    Path key = Files.writeString(dir.resolve("key"), "k".repeat(32));
    return "jwt,sign-method=HS256,ttl=" + ttl + ",priv-key=" + key;
  }

  private void start(int members, Loss loss) throws Exception {
    start(members, loss, loss == Loss.TOKEN_EXPIRED ? jwt("4s") : "simple");
  }

  private void start(int members, Loss loss, String tokens) throws Exception {
    cluster = TestClusters.start(dir, members, "--auth-token=" + tokens);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(0).clientPort())
            .flowControlWindow(64 << 10)
            .usePlaintext()
            .build();
    anonymous = new AuthClient(channel);
    client = anonymous;
    for (String user : List.of("root", "admin")) {
      anonymous.addUser(user);
      anonymous.grantRole(user, "root");
    }
    if (loss != Loss.AUTHENTICATION_ENABLED) {
      lose(Loss.AUTHENTICATION_ENABLED);
      token = anonymous.logIn("admin", "pw-admin");
      client = anonymous.withToken(token);
    }
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    cluster.close();
  }

  private AuthClient root() {
    return anonymous.as("root");
  }

  private void lose(Loss loss) {
    switch (loss) {
      case AUTHENTICATION_ENABLED ->
          anonymous.auth().authEnable(AuthEnableRequest.getDefaultInstance());
      case USER_DELETED ->
          root().auth().userDelete(AuthUserDeleteRequest.newBuilder().setName("admin").build());
      case PASSWORD_CHANGED ->
          root()
              .auth()
              .userChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName("admin")
                      .setPassword("new")
                      .build());
      case ROLE_REVOKED -> root().revokeRole("admin", "root");
      case LOGGED_OUT ->
          AdminGrpc.newBlockingStub(client.channel()).logOut(LogOutRequest.getDefaultInstance());
      case TOKEN_EXPIRED -> cluster.await(this::isTokenRejected);
    }
  }

  private boolean isTokenRejected() {
    try {
      return !client.maintenance().status(StatusRequest.getDefaultInstance()).hasHeader();
    } catch (StatusRuntimeException e) {
      return KvError.INVALID_AUTH_TOKEN.text().equals(e.getStatus().getDescription());
    }
  }

  private static void put(AuthClient writer, ByteString key, ByteString value) {
    writer.kv().put(PutRequest.newBuilder().setKey(key).setValue(value).build());
  }

  @Test
  void everyServedMethodHasRow() throws Exception {
    start(1, Loss.AUTHENTICATION_ENABLED);
    RawCall reflection =
        new RawCall(client, "grpc.reflection.v1.ServerReflection/ServerReflectionInfo");
    ServerReflectionResponse type = ServerReflectionResponse.getDefaultInstance();
    reflection.send(ServerReflectionRequest.newBuilder().setListServices("").build());
    List<String> methods = new ArrayList<>();
    for (ServiceResponse listed :
        reflection.next(type).getListServicesResponse().getServiceList()) {
      String name = listed.getName();
      reflection.send(ServerReflectionRequest.newBuilder().setFileContainingSymbol(name).build());
      FileDescriptorProto file =
          FileDescriptorProto.parseFrom(
              reflection.next(type).getFileDescriptorResponse().getFileDescriptorProto(0));
      for (ServiceDescriptorProto service : file.getServiceList()) {
        if (name.endsWith("." + service.getName())) {
          service.getMethodList().forEach(method -> methods.add(name + "/" + method.getName()));
        }
      }
    }
    assertThat(AccessTable.ROWS).map(Row::method).containsExactlyInAnyOrderElementsOf(methods);
  }

  /** Each method is called twice: one call holds back its request, and the other its half-close. */
  @ParameterizedTest
  @EnumSource
  void heldCallsAreRefused(Loss loss) throws Exception {
    start(1, loss);
    List<Row> rows = AccessTable.ROWS.stream().filter(row -> loss.affects(row.needs())).toList();
    Map<Row, RawCall> withoutRequest = new LinkedHashMap<>();
    Map<Row, RawCall> withRequest = new LinkedHashMap<>();
    for (Row row : rows) {
      withoutRequest.put(row, new RawCall(client, row.method()));
      if (!List.of(WATCH, KEEP_ALIVE).contains(row.method())) {
        withRequest.put(row, new RawCall(client, row.method()).send(row.request()));
      }
    }
    lose(loss); // On the same connection, and therefore after the held calls.
    Map<String, String> outcomes = new TreeMap<>();
    for (Row row : rows) {
      RawCall late =
          Objects.requireNonNull(withoutRequest.get(row)).send(row.request()).halfClose();
      outcomes.put(row.method() + ", late request", outcome(row, late, loss));
      if (withRequest.containsKey(row)) {
        outcomes.put(
            row.method() + ", late half-close",
            outcome(row, withRequest.get(row).halfClose(), loss));
      }
    }
    outcomes.values().removeIf(outcome -> outcome.matches(REFUSAL));
    assertThat(outcomes).as("calls that weren't refused").isEmpty();
  }

  private static String outcome(Row row, RawCall call, Loss loss) throws Exception {
    if (row.method().equals(WATCH) && loss != Loss.LOGGED_OUT) {
      return call.next(WATCH_RESPONSE).getCancelReason();
    }
    return call.next() instanceof Status status ? status.toString() : "a response";
  }

  private static void assertRefused(Object next) {
    assertThat(next).isInstanceOf(Status.class).asString().matches(REFUSAL);
  }

  private void logInToLogOut() {
    var request = AuthenticateRequest.newBuilder().setName("admin").setPassword("pw-admin").build();
    token = AdminGrpc.newBlockingStub(channel).logIn(request).getToken();
    client = anonymous.withToken(token);
  }

  private RawCall openWatch() throws Exception {
    RawCall watch = new RawCall(client, WATCH).send(CREATE_WATCH);
    assertThat(watch.next(WATCH_RESPONSE).getCanceled()).isFalse();
    return watch;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void logoutEndsOnlyItsTokenWithItsStreamsOnAllMembers(boolean isJwt) throws Exception {
    start(2, Loss.LOGGED_OUT, isJwt ? jwt("5m") : "simple");
    logInToLogOut();
    AuthClient otherLogin = anonymous.as("admin");
    RawCall otherWatch = new RawCall(otherLogin, WATCH).send(CREATE_WATCH);
    assertThat(otherWatch.next(WATCH_RESPONSE).getCanceled()).isFalse();
    RawCall watch = openWatch();

    AuthClient elsewhere = new AuthClient(cluster.member(1).server().channel()).withToken(token);
    AdminGrpc.newBlockingStub(elsewhere.channel()).logOut(LogOutRequest.getDefaultInstance());
    put(otherLogin, KEY, KEY);

    assertRefused(watch.next());
    assertThat(otherWatch.next(WATCH_RESPONSE).getEventsCount()).isEqualTo(1);
    for (AuthClient ended : List.of(client, elsewhere)) {
      assertThatThrownBy(() -> put(ended, KEY, KEY)).hasMessageMatching(REFUSAL);
    }
  }

  @Test
  void noLogoutIsConfirmedThatARestartWouldUndo() throws Exception {
    start(1, Loss.LOGGED_OUT, jwt("5m"));
    assertThatThrownBy(() -> lose(Loss.LOGGED_OUT)).hasMessageContaining("FAILED_PRECONDITION");
    String signed = token;
    logInToLogOut();
    put(client, KEY, KEY);
    lose(Loss.LOGGED_OUT);

    cluster.member(0).stop();
    cluster.startAll();

    var restarted = new AuthClient(cluster.member(0).server().channel());
    assertThatThrownBy(() -> put(restarted.withToken(token), KEY, KEY)).hasMessageMatching(REFUSAL);
    put(restarted.withToken(signed), KEY, KEY);
  }

  @ParameterizedTest
  @EnumSource(names = {"PASSWORD_CHANGED", "LOGGED_OUT"})
  void waiterLeavesTheQueueWithoutAnotherWrite(Loss loss) throws Exception {
    start(1, loss);
    AuthClient root = root();
    LockRequest request = LockRequest.newBuilder().setName(KEY).build();
    root.locks().lock(request);
    RawCall watch = openWatch();
    RawCall lock = new RawCall(client, "v3lockpb.Lock/Lock").send(request).halfClose();
    RangeRequest queue =
        RangeRequest.newBuilder().setKey(KEY).setRangeEnd(ByteString.copyFromUtf8("z")).build();
    cluster.await(() -> root.kv().range(queue).getCount() == 2);

    lose(loss);

    assertRefused(lock.next());
    assertThat(loss == Loss.LOGGED_OUT ? watch.next() : watch.next(WATCH_RESPONSE))
        .asString()
        .matches(REFUSAL);
    cluster.await(() -> root.kv().range(queue).getCount() == 1);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"TOKEN_EXPIRED", "LOGGED_OUT"})
  void openWatchIsCancelled(Loss loss) throws Exception {
    start(1, loss);
    RawCall watch = openWatch();

    lose(loss);
    put(root(), KEY, KEY);
    WatchResponse next = watch.next(WATCH_RESPONSE);
    assertThat(next.getEventsList()).isEmpty();
    assertThat(next.getCanceled()).isTrue();
    assertThat(next.getCancelReason()).matches(REFUSAL);
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTHENTICATION_ENABLED", "USER_DELETED"})
  void watchesOfTheGatewayAreCancelled(Loss loss) throws Exception {
    start(1, loss);
    String create = "{\"create_request\":{\"key\":\"c2VjcmV0\"}}";
    String url = cluster.member(0).clientUrl() + "/v3/watch";
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    HttpRequest post =
        HttpRequest.newBuilder(URI.create(url))
            .header("Authorization", token)
            .POST(HttpRequest.BodyPublishers.ofString(create))
            .build();
    Iterator<String> lines = http.send(post, HttpResponse.BodyHandlers.ofLines()).body().iterator();
    BlockingQueue<String> messages = new LinkedBlockingQueue<>();
    WebSocket socket =
        http.newWebSocketBuilder()
            .header("Authorization", token)
            .buildAsync(
                URI.create(url.replace("http", "ws")), new JsonGatewayTest.MessageQueue(messages))
            .get();
    socket.sendText(create, true).get();
    assertThat(List.of(lines.next(), messages.take())).noneMatch(json -> json.contains("canceled"));
    lose(loss);
    put(root(), KEY, KEY);
    assertThat(List.of(lines.next(), messages.take())).allMatch(json -> json.matches(REFUSAL));
    socket.abort();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "TOKEN_EXPIRED")
  void waitingCallsAndKeepAlivesAreRefused(Loss loss) throws Exception {
    start(1, loss);
    CampaignRequest campaign = CampaignRequest.newBuilder().setName(KEY).build();
    LeaderKey leader = client.elections().campaign(campaign).getLeader();
    RawCall observe =
        new RawCall(client, "v3electionpb.Election/Observe").send(campaign).halfClose();
    LeaseKeepAliveRequest renewal =
        LeaseKeepAliveRequest.newBuilder().setID(leader.getLease()).build();
    RawCall keepAlive = new RawCall(client, KEEP_ALIVE).send(renewal);
    assertThat(observe.next(LeaderResponse.getDefaultInstance()).hasKv()).isTrue();
    assertThat(keepAlive.next(LeaseKeepAliveResponse.getDefaultInstance()).getTTL()).isPositive();
    RawCall lock = new RawCall(client, "v3lockpb.Lock/Lock").send(campaign).halfClose();
    RangeRequest queue =
        RangeRequest.newBuilder().setKey(KEY).setRangeEnd(ByteString.copyFromUtf8("z")).build();
    cluster.await(() -> client.kv().range(queue).getCount() == 2);

    lose(loss);
    assertRefused(keepAlive.send(renewal).next());
    root().elections().resign(ResignRequest.newBuilder().setLeader(leader).build());
    assertRefused(observe.next());
    assertRefused(lock.next());
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTHENTICATION_ENABLED", "USER_DELETED"})
  void runningDownloadsEndAndReleaseTheirSnapshots(Loss loss) throws Exception {
    start(1, loss);
    byte[] value = new byte[1 << 20];
    new Random(1).nextBytes(value);
    for (int i = 0; i < 6; i++) {
      put(client, KEY.concat(ByteString.copyFromUtf8("/" + i)), ByteString.copyFrom(value));
    }
    RangeRequest.Builder all =
        RangeRequest.newBuilder().setKey(KEY).setRangeEnd(ByteString.copyFromUtf8("z"));
    List<RawCall> downloads =
        List.of(
            snapshot(client),
            snapshot(client),
            rangeStream(all),
            rangeStream(all.setSortTarget(RangeRequest.SortTarget.MOD)));
    for (RawCall download : downloads) {
      assertThat(download.next()).isInstanceOf(Message.class);
    }
    lose(loss);
    for (RawCall download : downloads) {
      assertRefused(download.end());
    }
    // At most two snapshots can be open, so a new one succeeds only once a refused download has
    // been released.
    Status next = snapshot(root()).end();
    while (KvError.TOO_MANY_REQUESTS.text().equals(next.getDescription())) {
      next = snapshot(root()).end();
    }
    assertThat(next.getCode()).isEqualTo(Status.Code.OK);
  }

  private static RawCall snapshot(AuthClient reader) {
    return new RawCall(reader, "etcdserverpb.Maintenance/Snapshot")
        .send(Empty.getDefaultInstance())
        .halfClose();
  }

  private RawCall rangeStream(RangeRequest.Builder request) {
    return new RawCall(client, "etcdserverpb.KV/RangeStream").send(request.build()).halfClose();
  }

  /** As in etcd, the token is verified for each request, but not for responses. */
  @Test
  void expiredTokenEndsKeepAlivesButNotWatches() throws Exception {
    start(1, Loss.TOKEN_EXPIRED);
    RawCall watch = openWatch();
    RawCall keepAlive = new RawCall(client, KEEP_ALIVE).send(Empty.getDefaultInstance());
    assertThat(keepAlive.next()).isInstanceOf(Message.class);
    lose(Loss.TOKEN_EXPIRED);
    root().addUser("unrelated");
    put(root(), KEY, KEY);
    assertThat(watch.next(WATCH_RESPONSE).getEventsCount()).isEqualTo(1);
    assertRefused(keepAlive.send(Empty.getDefaultInstance()).next());
  }

  @Test
  void memberThatMayBeBehindNeitherCreatesWatchesNorMovesLeadership() throws Exception {
    start(2, Loss.USER_DELETED);
    int leader = cluster.awaitLeader().number();
    AuthClient admin = new AuthClient(cluster.member(leader).server().channel()).withToken(token);
    long self = admin.maintenance().status(StatusRequest.getDefaultInstance()).getLeader();
    MoveLeaderRequest stay = MoveLeaderRequest.newBuilder().setTargetID(self).build();
    cluster.member(1 - leader).stop();
    List<RawCall> calls =
        List.of(
            new RawCall(admin, "etcdserverpb.Maintenance/MoveLeader").send(stay).halfClose(),
            new RawCall(admin, "balsa.kv.Admin/MoveLeader").send(stay).halfClose());
    RawCall watch = new RawCall(admin, WATCH).send(CREATE_WATCH);
    for (RawCall call : calls) {
      assertThat(call.next()).isInstanceOf(Status.class);
    }
    assertThat(watch.next())
        .isInstanceOfSatisfying(
            Status.class,
            status -> assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE));
  }
}
