package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.AuthRoleDeleteRequest;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthRoleGrantPermissionRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What clients can make a member with the smallest plan keep in memory. */
@Timeout(120)
@Tag("slow")
final class ClientMemoryTest {
  private static final String SMALLEST = "--balsa-memory=30MiB";
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final PutRequest LARGE_PUT =
      PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFrom(new byte[1 << 20])).build();

  @TempDir private Path dir;
  private final ResourceStack resources = new ResourceStack();
  private final List<Socket> sockets = new ArrayList<>();

  @SuppressWarnings("NullAway.Init") // Each test starts it with its own flags.
  private Cluster cluster;

  private AuthClient start(int members, String... flags) throws Exception {
    cluster = TestClusters.start(dir, members, flags);
    resources.add("the cluster", cluster::close);
    return connect();
  }

  private AuthClient connect() {
    MemberClient client = new MemberClient(cluster, 0);
    resources.add("a client", client::close);
    return new AuthClient(client.channel());
  }

  @AfterEach
  void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    resources.close();
  }

  private static void assertFails(KvError error, ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageEndingWith(error.text());
  }

  private static void assertFailsWithin(int calls, KvError error, IntConsumer call) {
    assertFails(error, () -> IntStream.rangeClosed(1, calls).forEach(call));
  }

  /** Returns the response to a JSON request on a new connection. */
  private String post(String path, String headers, String body) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", cluster.member(0).clientPort())) {
      String head =
          "POST /v3/%s HTTP/1.0\r\n%sContent-Length: %d\r\n\r\n"
              .formatted(path, headers, body.length());
      socket.getOutputStream().write((head + body).getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static TxnRequest nested(int width, int depth) {
    RequestOp.Builder op = RequestOp.newBuilder();
    if (depth == 1) {
      op.getRequestRangeBuilder().setKey(KEY);
    } else {
      op.setRequestTxn(nested(width, depth - 1));
    }
    return TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(width, op.build())).build();
  }

  @Test
  void nestingDoesNotMultiplyOperationsBeyondTheLimit() throws Exception {
    AuthClient client = start(1, SMALLEST);

    assertThat(client.kv().txn(nested(21, 3)).getResponsesCount()).isEqualTo(21);
    assertFails(KvError.TOO_MANY_OPS, () -> client.kv().txn(nested(22, 3)));
    // The JSON is invalid at its end, but the parser must hit the limit on operations before it
    // gets there.
    assertThat(post("kv/txn", "", "{\"compare\":[" + "{},".repeat(10_001) + "?"))
        .contains(KvError.TOO_MANY_OPS.text());
  }

  @Test
  void unknownFieldsAreNotStored() throws Exception {
    AuthClient client = start(1, SMALLEST);
    Permission known = Permission.newBuilder().setKey(KEY).build();
    UnknownFieldSet unknown = UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();
    client.addRole("r");

    client
        .auth()
        .roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("r")
                .setPerm(known.toBuilder().setUnknownFields(unknown))
                .build());

    assertThat(
            client
                .auth()
                .roleGet(AuthRoleGetRequest.newBuilder().setRole("r").build())
                .getPermList())
        .containsExactly(known);
  }

  @Test
  void onlyUsersMaySendLargeRequests() throws Exception {
    String token = logIn(start(1, SMALLEST));
    AuthClient stranger = connect();
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setPassword("a".repeat(5000)).build();
    String json = "{\"key\":\"" + "a".repeat(100_000) + "\"}";

    assertFails(KvError.REQUEST_TOO_LARGE, () -> stranger.auth().authenticate(login));
    assertFails(
        KvError.REQUEST_TOO_LARGE,
        () -> stranger.auth().withCompression("gzip").authenticate(login));
    assertFails(KvError.USER_EMPTY, () -> stranger.kv().put(LARGE_PUT));
    assertFails(
        KvError.INVALID_AUTH_TOKEN, () -> stranger.withToken("expired.999").kv().put(LARGE_PUT));
    assertThat(post("auth/authenticate", "", json)).contains(KvError.USER_EMPTY.text());

    assertThat(connect().withToken(token).kv().put(LARGE_PUT).hasHeader()).isTrue();
    assertThat(connect().withToken(token).kv().withCompression("gzip").put(LARGE_PUT).hasHeader())
        .isTrue();
    assertThat(post("kv/put", "Authorization: " + token + "\r\n", json)).contains("200 OK");
  }

  /** Enables authentication, and returns a token with all permissions. */
  private static String logIn(AuthClient client) {
    client.auth().userAdd(AuthUserAddRequest.newBuilder().setName("u").setPassword("p").build());
    client.grantRole("u", "root");
    var _ = client.enableAuth();
    return client.logIn("u", "p");
  }

  @Test
  void callsAndConnectionsWithoutUserGiveWayToUsers() throws Exception {
    String token = logIn(start(1, SMALLEST));
    for (int i = 0; i < 150; i++) {
      sockets.add(new Socket("127.0.0.1", cluster.member(0).clientPort()));
    }
    AuthClient stranger = connect();
    assertThat(stranger.logIn("u", "p")).isNotEmpty();
    for (int i = 0; i < 300; i++) {
      stranger
          .channel()
          .newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT)
          .start(new ClientCall.Listener<>() {}, new Metadata());
    }
    assertThatThrownBy(() -> stranger.logIn("u", "p")).hasMessageContaining("UNAVAILABLE");

    assertThat(connect().withToken(token).kv().put(LARGE_PUT).hasHeader()).isTrue();
  }

  @Test
  void lengthOfKeysIsLimitedByTheHeap() throws Exception {
    AuthClient client = start(1, SMALLEST);
    ByteString longest = ByteString.copyFrom(new byte[120 << 10]);
    ByteString next = longest.concat(KEY);

    client.kv().put(PutRequest.newBuilder().setKey(longest).build());

    assertFails(
        KvError.KEY_TOO_LONG, () -> client.kv().put(PutRequest.newBuilder().setKey(next).build()));
    assertThat(
            client
                .kv()
                .range(RangeRequest.newBuilder().setKey(longest).setRangeEnd(next).build())
                .getCount())
        .isOne();
  }

  @Test
  void observersOfALargeValueWaitForMemory() throws Exception {
    var election = ElectionGrpc.newBlockingStub(start(1, SMALLEST).kv().getChannel());
    ByteString value = ByteString.copyFrom(new byte[1_500_000]);
    election.campaign(CampaignRequest.newBuilder().setName(KEY).setValue(value).build());

    for (int i = 0; i < 30; i++) {
      var unread =
          election.getChannel().newCall(ElectionGrpc.getObserveMethod(), CallOptions.DEFAULT);
      unread.start(new ClientCall.Listener<>() {}, new Metadata());
      unread.sendMessage(LeaderRequest.newBuilder().setName(KEY).build());
      unread.halfClose();
    }

    Pattern waiting = Pattern.compile("balsa_client_memory_waiting.kind=.responses.. [1-9]");
    Await.until("observers wait", Duration.ofSeconds(15), () -> waiting.matcher(metrics()).find());
  }

  private String metrics() {
    try (InputStream page =
        URI.create("http://127.0.0.1:" + cluster.member(0).clientPort() + "/metrics")
            .toURL()
            .openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void alarmsAreLimited() throws Exception {
    AuthClient client = start(1, SMALLEST);
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.NOSPACE);

    assertFailsWithin(
        129,
        KvError.TOO_MANY_ALARMS,
        id -> client.maintenance().alarm(alarm.setMemberID(id).build()));
  }

  @Test
  void learnerThatIsTooSmallLimitsNoRolesOfTheOthers() throws Exception {
    AuthClient client = start(1, "--balsa-memory=128MiB");
    ClusterMember learner = cluster.newMember();
    cluster
        .member(0)
        .client()
        .cluster()
        .memberAdd(
            MemberAddRequest.newBuilder()
                .setIsLearner(true)
                .addPeerURLs(learner.peerUrl())
                .build());
    learner.start(ClusterMember.JOIN, SMALLEST);
    learner.awaitReady();

    IntStream.rangeClosed(1, 20).forEach(number -> client.addRole("r".repeat(10_000) + number));
  }

  @Test
  void rolesAndRequestsAreLimitedByTheSmallestMember() throws Exception {
    AuthClient client =
        start(2, "--balsa-memory=128MiB", "--max-txn-ops=100000", "--max-request-bytes=8000000");
    cluster.member(1).stop();
    cluster.member(1).start(SMALLEST, "--max-request-bytes=1572864");
    cluster.member(1).awaitReady();
    String name = "r".repeat(10_000);

    assertFailsWithin(20, KvError.TOO_MANY_USERS, number -> client.addRole(name + number));
    assertThat(client.kv().txn(nested(15_000, 1)).getResponsesCount()).isEqualTo(15_000);
    assertFails(KvError.TOO_MANY_OPS, () -> client.kv().txn(nested(16_000, 1)));
    PutRequest large =
        PutRequest.newBuilder()
            .setKey(KEY)
            .setValue(ByteString.copyFrom(new byte[3_000_000]))
            .build();
    assertFails(KvError.REQUEST_TOO_LARGE, () -> client.kv().put(large));
    assertThat(metrics())
        .contains("{reason=\"too_many_users\"} 1", "{reason=\"request_too_large\"} 2");

    AuthClient root = client.enableAuth();
    root.auth().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name + 1).build());
    root.addRole("short");
  }
}
