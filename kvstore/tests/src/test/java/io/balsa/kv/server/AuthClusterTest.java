package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Authentication in a cluster of three members, through jetcd. */
@Timeout(180)
@Tag("slow")
final class AuthClusterTest {
  private Cluster cluster;
  private final List<Client> clients = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 3);
  }

  @AfterEach
  void stop() {
    clients.forEach(Client::close);
    channels.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  private Client connect() {
    return register(
        Client.builder()
            .endpoints(
                cluster.member(0).clientUrl(),
                cluster.member(1).clientUrl(),
                cluster.member(2).clientUrl())
            .build());
  }

  private Client connect(String user) {
    return register(
        Client.builder()
            .endpoints(
                cluster.member(0).clientUrl(),
                cluster.member(1).clientUrl(),
                cluster.member(2).clientUrl())
            .user(bytes(user))
            .password(bytes("pw-" + user))
            .build());
  }

  private Client at(int member, String user) {
    return register(
        Client.builder()
            .endpoints(cluster.member(member).clientUrl())
            .user(bytes(user))
            .password(bytes("pw-" + user))
            .build());
  }

  private Client register(Client client) {
    clients.add(client);
    return client;
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private static <T> T join(Future<T> future) throws Exception {
    return future.get(30, TimeUnit.SECONDS);
  }

  private static void assertDenied(ThrowingCallable call) {
    assertThatThrownBy(call).hasStackTraceContaining(KvError.PERMISSION_DENIED.text());
  }

  /** Like {@link AuthClient#enableAuth}, through jetcd. Here, {@code ada} can only access the prefix {@code ada/}. */
  private Client enableAuth() throws Exception {
    Auth auth = connect().getAuthClient();
    join(auth.userAdd(bytes("root"), bytes("pw-root")));
    join(auth.userGrantRole(bytes("root"), bytes("root")));
    join(auth.userAdd(bytes("ada"), bytes("pw-ada")));
    join(auth.roleAdd(bytes("hers")));
    join(
        auth.roleGrantPermission(
            bytes("hers"), bytes("ada/"), bytes("ada0"), Permission.Type.READWRITE));
    join(auth.userGrantRole(bytes("ada"), bytes("hers")));
    join(auth.authEnable());
    return connect("root");
  }

  @Test
  void usersAndRolesApplyOnEveryMember() throws Exception {
    Client root = enableAuth();
    join(root.getKVClient().put(bytes("secret"), bytes("s")));
    for (int i = 0; i < 3; i++) {
      Client ada = at(i, "ada");
      join(ada.getKVClient().put(bytes("ada/" + i), bytes("1")));
      assertDenied(() -> join(ada.getKVClient().put(bytes("secret"), bytes("1"))));
      assertDenied(() -> join(ada.getKVClient().get(bytes("secret"))));
      GetOption prefix = GetOption.builder().isPrefix(true).build();
      assertThat(join(ada.getKVClient().get(bytes("ada/"), prefix)).getCount()).isEqualTo(i + 1);
      assertDenied(() -> join(ada.getAuthClient().userList()));
      ByteSequence own = bytes("ada/" + i);
      assertDenied(() ->
          join(
              ada.getKVClient()
                  .txn()
                  .Then(
                      Op.put(own, bytes("2"), PutOption.DEFAULT),
                      Op.txn(
                          new io.etcd.jetcd.op.Cmp[0],
                          new Op[] {Op.get(bytes("secret"), GetOption.DEFAULT)},
                          new Op[0]))
                  .commit()));
      TxnResponse allowed =
          join(ada.getKVClient().txn().Then(Op.put(own, bytes("2"), PutOption.DEFAULT)).commit());
      assertThat(allowed.isSucceeded()).isTrue();
    }
    assertThat(join(root.getAuthClient().userList()).getUsers()).containsExactly("ada", "root");
    join(root.getAuthClient().authDisable());
    join(connect().getKVClient().put(bytes("secret"), bytes("free")));
  }

  @Test
  void laggingMemberAcceptsANewPermission() throws Exception {
    AuthClient root = new AuthClient(channel(0)).enableAuth();
    String ada = root.logIn("ada", "pw-ada");
    root.revokeRole("ada", "hers");
    var request = LockRequest.newBuilder().setName(ByteString.copyFromUtf8("ada/lock")).build();

    var lock =
        LaggingMember.callAfter(
            cluster,
            () -> root.grantRole("ada", "hers"),
            lagging -> new AuthClient(lagging.channel()).withToken(ada).locks().lock(request));

    assertThat(lock.getKey().toStringUtf8()).startsWith("ada/lock/");
  }

  @Test
  void laggingMemberNeedsNoUserOnceAuthenticationIsDisabled() throws Exception {
    AuthClient root = new AuthClient(channel(0)).enableAuth();

    long revision =
        LaggingMember.callAfter(
            cluster,
            () -> root.auth().authDisable(AuthDisableRequest.getDefaultInstance()),
            lagging -> lagging.put("free", "1"));

    assertThat(revision).isEqualTo(2);
  }

  @Test
  void roleChangeAppliesOnAllMembersOnceAcknowledged() throws Exception {
    var _ = enableAuth();
    Client root = at(0, "root");
    List<Client> adas = List.of(at(0, "ada"), at(1, "ada"), at(2, "ada"));
    for (int round = 0; round < 10; round++) {
      join(root.getAuthClient().userRevokeRole(bytes("ada"), bytes("hers")));
      for (Client ada : adas) {
        assertDenied(() -> join(ada.getKVClient().get(bytes("ada/x"))));
        assertDenied(() -> join(ada.getKVClient().put(bytes("ada/x"), bytes("1"))));
      }
      join(root.getAuthClient().userGrantRole(bytes("ada"), bytes("hers")));
      for (Client ada : adas) {
        join(ada.getKVClient().get(bytes("ada/x")));
        join(ada.getKVClient().put(bytes("ada/x"), bytes("1")));
      }
    }
  }

  private ManagedChannel channel(int member) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(member).clientPort())
            .usePlaintext()
            .build();
    channels.add(channel);
    return channel;
  }

  private static io.grpc.Channel with(ManagedChannel channel, String token) {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
  }

  @Test
  void tokenIsValidOnEveryMemberAndSurvivesItsIssuer() throws Exception {
    var _ = enableAuth();
    int leader = cluster.awaitLeader().number();
    List<ManagedChannel> ports = List.of(channel(0), channel(1), channel(2));
    String token = "";
    for (int round = 0; round < 12; round++) {
      token = logIn(ports.get(leader));
      for (ManagedChannel port : ports) {
        var answer =
            KVGrpc.newBlockingStub(with(port, token))
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .range(
                    RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("ada/x"))
                        .setSerializable(true)
                        .build());
        assertThat(answer.getCount()).isZero();
      }
    }
    cluster.member(leader).stop();
    int survivor = (leader + 1) % 3;
    var answer =
        KVGrpc.newBlockingStub(with(ports.get(survivor), token))
            .withDeadlineAfter(20, TimeUnit.SECONDS)
            .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("ada/x")).build());
    assertThat(answer.getCount()).isZero();
  }

  private static String logIn(ManagedChannel port) {
    return AuthGrpc.newBlockingStub(port)
        .withDeadlineAfter(20, TimeUnit.SECONDS)
        .authenticate(AuthenticateRequest.newBuilder().setName("ada").setPassword("pw-ada").build())
        .getToken();
  }

  @Test
  void followerForwardsLeaseRequestsWithTheirUser() throws Exception {
    Client root = enableAuth();
    int follower = (cluster.awaitLeader().number() + 1) % 3;
    Client ada = at(follower, "ada");
    long lease = join(ada.getLeaseClient().grant(600)).getID();
    LeaseKeepAliveResponse renewed = join(ada.getLeaseClient().keepAliveOnce(lease));
    assertThat(renewed.getTTL()).isEqualTo(600);
    ManagedChannel port = channel(follower);
    LeaseTimeToLiveRequest question =
        LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
    assertThat(
            LeaseGrpc.newBlockingStub(with(port, logIn(port)))
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .leaseTimeToLive(question)
                .getGrantedTTL())
        .isEqualTo(600);
    assertThatThrownBy(() ->
            LeaseGrpc.newBlockingStub(port)
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()))
        .hasMessageContaining(KvError.USER_EMPTY.text());

    PutOption attached = PutOption.builder().withLeaseId(lease).build();
    assertThat(join(root.getKVClient().put(bytes("secret"), bytes("1"), attached)).getHeader())
        .isNotNull();
    assertThatThrownBy(() -> join(ada.getLeaseClient().keepAliveOnce(lease)))
        .hasStackTraceContaining(KvError.PERMISSION_DENIED.text());
  }

  @Test
  void watchRequiresReadPermission() throws Exception {
    Client root = enableAuth();
    BlockingQueue<WatchResponse> seen = new LinkedBlockingQueue<>();
    BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
    Client ada = connect("ada");
    try (Watch.Watcher hers =
            ada.getWatchClient().watch(bytes("ada/x"), Watch.listener(seen::add, failures::add));
        Watch.Watcher others =
            ada.getWatchClient().watch(bytes("secret"), Watch.listener(seen::add, failures::add))) {
      Throwable failure = failures.poll(30, TimeUnit.SECONDS);
      assertThat(failure).hasStackTraceContaining(KvError.PERMISSION_DENIED.text());
      join(root.getKVClient().put(bytes("secret"), bytes("1")));
      WatchResponse first = null;
      while (first == null) {
        // Put until an event arrives, because the watch may be created after the first puts.
        join(ada.getKVClient().put(bytes("ada/x"), bytes("1")));
        first = seen.poll(1, TimeUnit.SECONDS);
      }
      assertThat(first.getEvents().get(0).getKeyValue().getKey()).isEqualTo(bytes("ada/x"));
      assertThat(hers).isNotSameAs(others);
    }
  }
}
