package io.balsa.kv.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.lease.LeaseHold;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A standby cluster follows and succeeds a source with the habits of {@link OldEtcd}. */
@Timeout(180)
@Tag("slow")
@Tag("long")
final class EtcdSourceTest {
  private static final int TTL_SECONDS = 4;

  @TempDir private Path dir;
  private Cluster source;
  private Cluster standby;
  private MemberClient atSource;
  private OldEtcd etcd;
  private String promote;

  @BeforeEach
  void startSource() throws IOException {
    source = TestClusters.start(dir.resolve("source"), 1, "--bcrypt-cost=4");
    standby = TestClusters.stopped(dir.resolve("standby"), 1);
    atSource = new MemberClient(source, 0);
    etcd = new OldEtcd(atSource.channel());
    promote = "standby promote --planned --from-cluster=" + etcd.url();
  }

  @AfterEach
  void stop() {
    etcd.close();
    atSource.close();
    standby.close();
    source.close();
  }

  @Test
  void copiedLeaseLastsForAsLongAsTheSourceMayConfirmIt() throws Exception {
    restore(standby);
    try (StoreClient holder = StoreClient.of(atSource.channel())) {
      long held = holder.grantLease(Duration.ofSeconds(TTL_SECONDS)).join().id();
      StringWriter out = new StringWriter();
      Thread command = Ctl.start(InputStream.nullInputStream(), out, args(standby, promote));
      standby.await(() -> out.toString().contains("keeps them alive"));

      command.interrupt();
      command.join();
      standby.member(0).stop();
      standby.startAll();
      outlastTtl();
      assertThat(leases()).as("without the command").contains(held);

      command = Ctl.start(InputStream.nullInputStream(), out, args(standby, promote));
      standby.await(() -> out.toString().contains("is already promoted"));
      outlastTtl();
      assertThat(leases()).as("with the command").contains(held);

      etcd.setSilent(true);
      outlastTtl();
      assertThat(leases()).as("while the source is silent").contains(held);

      etcd.close();
      source.member(0).stop();
      command.join();
      assertThat(out.toString()).contains("Finished");
      standby.await(() -> leases().isEmpty());
    }
  }

  @Test
  void operatorEndsTheHoldOfASourceThatIsGone() throws Exception {
    atSource.grant(3600);
    restore(standby);
    StringWriter out = new StringWriter();
    Thread command = Ctl.start(InputStream.nullInputStream(), out, args(standby, promote));
    standby.await(() -> out.toString().contains("keeps them alive"));
    command.interrupt();
    command.join();

    assertThat(ctl(standby, "standby promote")).contains("Nothing changed", "--force");
    assertThat(ctl(standby, "standby promote --force --dry-run")).contains("Nothing changed");
    assertThat(leases()).contains(LeaseHold.ID);
    assertThat(ctl(standby, "standby promote --force")).contains("can expire");
    assertThat(leases()).hasSize(1).doesNotContain(LeaseHold.ID);
  }

  @Test
  void blockedSourceRefusesChangesOfUsers() {
    restore(standby);
    ctl(standby, "standby promote --planned --from-cluster=" + source.member(0).clientUrl());

    Ctl.expectFailure("corrupt cluster", args(source, "role add late"));
    assertThat(ctl(source, "role list")).doesNotContain("late");
  }

  @Test
  void promotionReportsUsersThatEtcdHasChangedInSpiteOfTheAlarm() throws Exception {
    atSource.grant(3600);
    restore(standby);
    StringWriter out = new StringWriter();
    Thread command = Ctl.start(InputStream.nullInputStream(), out, args(standby, promote));
    standby.await(() -> out.toString().contains("keeps them alive"));
    ctl(source, "alarm disarm"); // etcd needs no such help.
    ctl(source, "role add late");

    standby.await(() -> out.toString().contains("users or roles have changed"));
    command.interrupt();
    command.join();
  }

  @Test
  void secondStandbyCannotContinueTheSameRevisions() {
    try (Cluster second = TestClusters.stopped(dir.resolve("second"), 1)) {
      restore(standby);
      restore(second);
      ctl(standby, promote);

      Ctl.expectFailure("blocked for another one", args(second, promote));
      Ctl.expectFailure("standby cluster accepts no writes", args(second, "put key value"));
    }
  }

  @Test
  void omittedDeletionStopsTheFollowerForGood() throws Exception {
    atSource.put("before", "1");
    restore(standby);
    String follow = "standby follow --from-cluster=" + etcd.url();
    StringWriter out = new StringWriter();
    Thread follower = Ctl.start(InputStream.nullInputStream(), out, args(standby, follow));
    standby.await(() -> out.toString().contains("up to date"));
    follower.interrupt();
    follower.join();

    try (StoreClient client = StoreClient.of(atSource.channel())) {
      var _ = client.txn().thenPut("after", "1").thenDelete("before").commit().join();
    }
    ctl(source, "compaction 3");
    etcd.omitDeletionsOf(3);

    assertThat(Ctl.expectFailure("differs at revision 3", args(standby, follow)).out())
        .doesNotContain("up to date");
    atSource.put("later", "1");
    ctl(source, "compaction 4"); // The revision with the omission can't be compared any more.
    for (String command : List.of(follow, promote)) {
      Ctl.expectFailure("differs at revision 4", args(standby, command));
    }
  }

  @Test
  void promotionCopiesChangesThatNoPollShows() throws Exception {
    Stream.of("user add root:old", "role add root", "user grant-role root root")
        .forEach(line -> ctl(source, line));
    grant(7, 600);
    restore(standby);
    StringWriter out = new StringWriter();
    try (PipedOutputStream keyboard = new PipedOutputStream();
        PipedInputStream in = new PipedInputStream(keyboard)) {
      Thread command = Ctl.start(in, out, args(standby, promote + " --confirm"));
      standby.await(() -> out.toString().contains("Press Enter"));
      var passwd = List.of(args(source, "user passwd root --interactive=false"));
      assertThat(
              Ctl.run(new ByteArrayInputStream("new\n".getBytes(UTF_8)), Map.of(), passwd)
                  .exitCode())
          .isZero();
      atSource.revoke(7);
      grant(7, 3600);
      keyboard.write('\n');
      keyboard.flush();
      standby.await(() -> out.toString().contains("keeps them alive"));
      command.interrupt();
      command.join();
    }

    assertThat(ctl(standby, "lease timetolive 7")).contains("TTL(3600s)");
    ctl(standby, "auth enable");
    ctl(standby, "put key value --user=root:new");
  }

  @Test
  void copiedPasswordEndsTheTokensOnTheStandby() {
    Stream.of(
            "user add root:root",
            "user add app:old",
            "role add root",
            "user grant-role root root",
            "auth enable")
        .forEach(line -> ctl(source, line));
    Path file = dir.resolve("snapshot");
    ctl(source, "snapshot save --user=root:root " + file);
    StandbyTest.restore(standby, "snapshot restore " + file);
    try (MemberClient target = new MemberClient(standby, 0)) {
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(target.channel());
      Metadata login = new Metadata();
      login.put(
          Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
          auth.authenticate(
                  AuthenticateRequest.newBuilder().setName("app").setPassword("old").build())
              .getToken());
      var asApp = auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(login));
      AuthUserGetRequest self = AuthUserGetRequest.newBuilder().setName("app").build();
      var _ = asApp.userGet(self);

      var passwd = List.of(args(source, "user passwd app --interactive=false --user=root:root"));
      var _ = Ctl.run(new ByteArrayInputStream("new\n".getBytes(UTF_8)), Map.of(), passwd);
      ctl(
          standby,
          "standby promote --planned --user=root:root --from-cluster="
              + source.member(0).clientUrl());

      ctl(standby, "user get app --user=app:new");
      MemberClient.assertFails(KvError.INVALID_AUTH_TOKEN, () -> asApp.userGet(self));
    }
  }

  @Test
  void mirrorRefusesARevisionWhoseDeletionsAreOmitted() {
    atSource.put("/from/key", "1");
    ctl(source, "del /from/key");
    ctl(source, "compaction 3");
    etcd.omitDeletionsOf(3);

    Ctl.expectFailure(
        "omits the deletions",
        "make-mirror",
        "--rev=3",
        "--prefix=/from/",
        "--dest-prefix=/to/",
        "--endpoints=" + etcd.url(),
        source.member(0).clientUrl());
  }

  private void grant(long id, long ttl) {
    var _ =
        atSource.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build());
  }

  /** Waits until a longer lease than the copied one has expired on the promoted cluster. */
  private void outlastTtl() {
    try (MemberClient target = new MemberClient(standby, 0)) {
      long clock = target.grant(TTL_SECONDS + 2);
      standby.await(() -> !target.leases().contains(clock));
    }
  }

  private List<Long> leases() {
    try (MemberClient target = new MemberClient(standby, 0)) {
      return target.leases();
    }
  }

  private void restore(Cluster cluster) {
    Path file = dir.resolve("snapshot");
    ctl(source, "snapshot save " + file);
    StandbyTest.restore(cluster, "snapshot restore " + file);
  }

  @CanIgnoreReturnValue
  private static String ctl(Cluster cluster, String line) {
    return Ctl.expectSuccess(args(cluster, line)).out();
  }

  private static String[] args(Cluster cluster, String line) {
    return (line + " --endpoints=" + cluster.member(0).endpoint()).split(" ", -1);
  }
}
