package io.balsa.kv.server;

import static io.balsa.kv.server.MemberClient.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.raft.NodeStatus;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Adding, removing, updating and replacing members. */
@Timeout(120)
@Tag("slow")
final class MemberChangesTest {
  private static final String[] FAST_ELECTIONS = {
    "--heartbeat-interval=50", "--election-timeout=500"
  };
  private static final long TIMEOUT_SECONDS = 30;

  @TempDir private Path dir;

  /** Started by each test. */
  @SuppressWarnings("NullAway.Init")
  private Cluster cluster;

  private final Map<Integer, MemberClient> clients = new ConcurrentHashMap<>();

  @AfterEach
  void stop() {
    clients.values().forEach(MemberClient::close);
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void clusterGrowsToFiveMembersWithoutLosingWrites() throws Exception {
    start(1);
    AtomicBoolean stopWriting = new AtomicBoolean();
    AtomicInteger written = new AtomicInteger();
    CompletableFuture<Void> writing =
        CompletableFuture.runAsync(() -> {
          while (!stopWriting.get()) {
            var _ = client(0).put("k/" + written.get(), "v" + written.get());
            written.incrementAndGet();
          }
        });
    for (int size = 2; size <= 5; size++) {
      int added = addVoter(0);
      awaitVoters(size);
      int before = written.get();
      cluster.await(() -> written.get() > before || writing.isDone());
      assertThat(names(added)).hasSize(size);
    }
    stopWriting.set(true);
    writing.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    long revision = client(0).put("last", "");
    int hash = hash(0, revision);
    for (int i = 0; i < 5; i++) {
      assertThat(client(i).get("last")).isEmpty();
      assertThat(keysBelow(i, "k/")).isEqualTo(written.get());
      assertThat(hash(i, revision)).isEqualTo(hash);
    }
  }

  @Test
  void strictCheckProtectsQuorumUntilFailedMemberIsReplaced() throws Exception {
    cluster = TestClusters.start(dir, 3, "--strict-reconfig-check=true");
    var _ = client(0).put("k", "v");
    long dead = id(2);
    cluster.member(2).stop();
    assertFails(KvError.UNHEALTHY_CLUSTER, () -> client(0).memberAdd("http://127.0.0.1:1", false));
    assertFails(KvError.UNHEALTHY_CLUSTER, () -> client(0).memberRemove(id(1)));
    assertThat(client(0).memberRemove(dead).getMembersList()).hasSize(2);
    cluster.exclude(cluster.member(2));
    int added = cluster.newMember().number();
    // Waits until the other two have been connected for five seconds.
    Ctl.expectSuccess(
        "member",
        "join",
        "--endpoints=" + cluster.member(0).clientUrl(),
        "--name=m" + added,
        "--initial-advertise-peer-urls=" + cluster.member(added).peerUrl(),
        "--data-dir=" + cluster.member(added).dataDir());
    cluster.member(added).launch(ClusterMember.JOIN);
    cluster.member(added).awaitReady();
    awaitVoters(3);
    assertThat(id(added)).isNotEqualTo(dead);
    cluster.member(0).stop();
    assertThat(client(added).get("k")).isEqualTo("v");
    assertThat(client(1).put("k", "w")).isPositive();
  }

  /** The restarted member doesn't know the new leader's id, and only the leader itself can introduce it. */
  @Test
  void restartedMemberAcceptsLeaderAddedMeanwhile() throws Exception {
    start(5);
    cluster.member(4).stop();
    assertThat(client(0).memberRemove(id(3)).getMembersList()).hasSize(4);
    cluster.member(3).stop();
    cluster.exclude(cluster.member(3));
    int added = addVoter(0);
    awaitVoters(5);
    MoveLeaderRequest move = MoveLeaderRequest.newBuilder().setTargetID(id(added)).build();
    var moved = client(cluster.awaitLeader().number()).maintenance().moveLeader(move);
    assertThat(moved).isNotNull();
    cluster.await(() -> cluster.awaitLeader().number() == added);
    assertThat(client(added).put("k", "v")).isPositive();

    cluster.member(4).start();
    assertThat(client(4).get("k")).isEqualTo("v");
    assertThat(names(4)).hasSize(5);
    assertThat(cluster.awaitLeader().number()).isEqualTo(added);
  }

  @Test
  void learnerIsPromotedOnlyAfterCatchingUp() throws Exception {
    start(1);
    var _ = client(0).put("k", "v");
    int learner = cluster.newMember().number();
    var added = client(0).memberAdd(cluster.member(learner).peerUrl(), true);
    long id = added.getMember().getID();
    assertThat(added.getMember().getIsLearner()).isTrue();
    assertThat(added.getMembersList()).hasSize(2);
    assertFails(KvError.LEARNER_NOT_READY, () -> client(0).memberPromote(id));
    assertFails(KvError.TOO_MANY_LEARNERS, () -> client(0).memberAdd("http://127.0.0.1:1", true));
    assertFails(KvError.MEMBER_NOT_LEARNER, () -> client(0).memberPromote(id(0)));
    assertFails(KvError.MEMBER_NOT_FOUND, () -> client(0).memberPromote(77));

    cluster.member(learner).launch(ClusterMember.JOIN);
    cluster.member(learner).awaitReady();
    client(learner).put("forwarded", "w");
    assertThat(client(learner).kv().range(MemberClient.rangeRequest("forwarded")).getCount())
        .isOne();
    assertThat(client(learner).memberList(true).getMembersList()).hasSize(2);
    RangeRequest own = MemberClient.rangeRequest("k").toBuilder().setSerializable(true).build();
    assertThat(client(learner).kv().range(own).getKvs(0).getValue().toStringUtf8()).isEqualTo("v");
    assertThat(
            client(learner).maintenance().status(StatusRequest.getDefaultInstance()).getIsLearner())
        .isTrue();
    // A learner remains a learner when its URL changes.
    var moved = client(0).memberUpdate(id, "http://127.0.0.1:1");
    assertThat(moved.getMembersList()).filteredOn(Member::getIsLearner).hasSize(1);
    var back = client(0).memberUpdate(id, cluster.member(learner).peerUrl());
    assertThat(back.getMembersList()).hasSize(2);

    promote(0, id);
    awaitVoters(2);
    assertThat(client(learner).get("k")).isEqualTo("v");
  }

  /** TestReproduce20340 of etcd 3.7.4 promotes a learner as soon as it is ready, and doesn't retry. */
  @Test
  void readyLearnerIsPromotedBeforeNextHeartbeat() throws Exception {
    cluster = TestClusters.start(dir, 1, "--heartbeat-interval=700", "--election-timeout=3500");
    ClusterMember learner = cluster.newMember();
    long id = client(0).memberAdd(learner.peerUrl(), true).getMember().getID();
    learner.launch(ClusterMember.JOIN);
    learner.awaitReady();
    promote(0, id);
  }

  @Test
  void followerForwardsPromotionToLeader() throws Exception {
    start(2);
    int learner = cluster.newMember().number();
    long id = client(0).memberAdd(cluster.member(learner).peerUrl(), true).getMember().getID();
    int follower = 1 - cluster.awaitLeader().number();
    assertFails(KvError.LEARNER_NOT_READY, () -> client(follower).memberPromote(id));
    cluster.member(learner).launch(ClusterMember.JOIN);
    cluster.member(learner).awaitReady();
    promote(follower, id);
    awaitVoters(3);
  }

  @Test
  void removedLeaderTransfersLeadershipAndStops() throws Exception {
    start(3);
    int leader = cluster.awaitLeader().number();
    int other = (leader + 1) % 3;
    long id = id(leader);
    KvServer old = cluster.member(leader).server();
    assertThat(client(leader).memberRemove(id).getMembersList()).hasSize(2);
    assertThatThrownBy(() -> old.stopped().get(TIMEOUT_SECONDS, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(RemovedException.class)
        .hasMessageContaining("the member has been permanently removed from the cluster");
    cluster.member(leader).stop();
    var _ = client(other).put("k", "v");
    assertThat(cluster.awaitLeader().number()).isNotEqualTo(leader);
    assertThatThrownBy(() -> cluster.member(leader).start()).isInstanceOf(RemovedException.class);
    assertFails(KvError.MEMBER_NOT_FOUND, () -> client(other).memberRemove(id));
  }

  @Test
  void memberRemovedWhileDownStopsAfterRestart() throws Exception {
    start(3);
    long id = id(2);
    cluster.member(2).stop();
    assertThat(client(0).memberRemove(id).getMembersList()).hasSize(2);
    KvServer back = KvServer.start(cluster.member(2).config());
    try {
      assertThatThrownBy(() -> back.stopped().get(TIMEOUT_SECONDS, TimeUnit.SECONDS))
          .hasCauseInstanceOf(RemovedException.class);
    } finally {
      back.close();
    }
    assertThatThrownBy(() -> KvServer.start(cluster.member(2).config()))
        .isInstanceOf(RemovedException.class);
  }

  @Test
  void readdedUrlsGetNewMemberId() throws Exception {
    start(3);
    long before = id(2);
    KvServer old = cluster.member(2).server();
    assertThat(client(0).memberRemove(before).getMembersList()).hasSize(2);
    assertThatThrownBy(() -> old.stopped().get(TIMEOUT_SECONDS, TimeUnit.SECONDS))
        .hasCauseInstanceOf(RemovedException.class);
    cluster.member(2).stop();
    long first = client(0).memberAdd(cluster.member(2).peerUrl(), false).getMember().getID();
    assertThat(client(0).memberRemove(first).getMembersList()).hasSize(2);
    long again = client(0).memberAdd(cluster.member(2).peerUrl(), false).getMember().getID();
    assertThat(List.of(before, first, again)).doesNotHaveDuplicates();
    cluster.member(2).launch(ClusterMember.JOIN, "--data-dir=" + dir.resolve("again"));
    cluster.member(2).awaitReady();
    awaitVoters(3);
    assertThat(id(2)).isEqualTo(again);
  }

  @Test
  void memberIsReachableAtUpdatedUrl() throws Exception {
    start(3);
    long id = id(2);
    cluster.member(2).stop();
    cluster.member(2).changePeerPort();
    assertThat(client(0).memberUpdate(id, cluster.member(2).peerUrl()).getMembersList()).hasSize(3);
    cluster.member(2).start();
    cluster.member(0).stop();
    var _ = client(2).put("k", "v"); // succeeds only if members 1 and 2 are connected
    cluster.member(0).start();
    assertThat(client(0).get("k")).isEqualTo("v");
    assertThat(client(0).memberList(true).getMembersList())
        .filteredOn(member -> member.getID() == id)
        .singleElement()
        .satisfies(member ->
            assertThat(member.getPeerURLsList()).containsExactly(cluster.member(2).peerUrl()));
  }

  @Test
  void clusterRestartsAfterMembershipChanges() throws Exception {
    start(1);
    var _ = client(0).put("k", "v");
    int second = addVoter(0);
    awaitVoters(2);
    int third = addVoter(second);
    awaitVoters(3);
    long founder = id(0);
    assertThat(client(third).memberRemove(founder).getMembersList()).hasSize(2);
    cluster.await(cluster.member(0).server().stopped()::isDone); // It has learned of its removal.
    cluster.member(0).stop();
    cluster.exclude(cluster.member(0));
    List<Member> before = client(second).memberList(true).getMembersList();
    cluster.member(second).stop();
    cluster.member(third).stop();
    cluster.startAll();
    assertThat(client(second).memberList(true).getMembersList()).isEqualTo(before);
    assertThat(client(third).get("k")).isEqualTo("v");
    assertThatThrownBy(() -> cluster.member(0).start()).isInstanceOf(RemovedException.class);
  }

  /** As kubeadm does it. None of the members has flushed its state since the cluster had one member. */
  @Test
  void grownClusterSurvivesPowerFailure() throws Exception {
    start(1);
    int unusedSecond = addVoter(0);
    int third = addVoter(0);
    var _ = client(third).put("k", "v");
    List<Member> before = client(0).memberList(true).getMembersList();
    TestClusters.cutPower(cluster);
    cluster.startAll();
    for (int i = 0; i < 3; i++) {
      assertThat(client(i).get("k")).isEqualTo("v");
      assertThat(client(i).memberList(true).getMembersList()).isEqualTo(before);
    }
  }

  @Test
  void learnerFollowsClusterWhoseMembersWereAllReplaced() throws Exception {
    start(1);
    int learner = cluster.newMember().number();
    var _ = client(0).memberAdd(cluster.member(learner).peerUrl(), true);
    cluster.member(learner).launch(ClusterMember.JOIN);
    cluster.member(learner).awaitReady();
    cluster.member(learner).stop();
    int successor = addVoter(0);
    assertThat(client(successor).memberRemove(id(0)).getMembersList()).hasSize(2);
    cluster.member(0).stop();
    assertThat(client(successor).put("k", "v")).isPositive();

    cluster.member(learner).start();
    RangeRequest own = MemberClient.rangeRequest("k").toBuilder().setSerializable(true).build();
    assertThat(client(learner).kv().range(own).getCount()).isEqualTo(1);
  }

  @Test
  void newMemberWaitsForItsClusterToStart() throws Exception {
    start(1);
    int added = cluster.newMember().number();
    var _ = client(0).memberAdd(cluster.member(added).peerUrl(), false);
    cluster.member(0).stop();
    CompletableFuture<Void> joining;
    try (ServerSocket failing =
        new ServerSocket(cluster.member(0).peerPort(), 1, InetAddress.getLoopbackAddress())) {
      joining =
          CompletableFuture.runAsync(
              () -> cluster.member(added).launch(ClusterMember.JOIN),
              task -> new Thread(task).start());
      failing.accept().close();
    }
    cluster.member(0).start();
    joining.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    cluster.member(added).awaitReady();
  }

  @Test
  void memberWithTheOnlyCopyIsNotRemoved() throws Exception {
    start(1);
    var _ = client(0).put("k", "v");
    var added = client(0).memberAdd("http://127.0.0.1:1", false);
    assertFails(KvError.NOT_ENOUGH_STARTED_MEMBERS, () -> client(0).memberRemove(id(0)));
    assertThat(
            Ctl.expectSuccess(
                    "member", "list", "-w", "table", "--endpoints=" + cluster.member(0).clientUrl())
                .err())
        .contains(new MemberId(added.getMember().getID()) + " is a pending voter");
    cluster.member(0).stop();
    cluster.member(0).start();
    assertThat(client(0).get("k")).isEqualTo("v");
  }

  @Test
  void removalClearsTheAlarmsOfTheMember() throws Exception {
    start(1);
    long id = client(0).memberAdd("http://127.0.0.1:1", true).getMember().getID();
    AlarmRequest raise =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.NOSPACE)
            .setMemberID(id)
            .build();
    assertThat(client(0).maintenance().alarm(raise).getAlarmsCount()).isEqualTo(1);
    assertThat(client(0).memberRemove(id).getMembersList()).hasSize(1);
    cluster.await(() ->
        client(0).maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsCount() == 0);
  }

  @Test
  void concurrentChangesAllTakeEffect() throws Exception {
    start(3);
    List<CompletableFuture<?>> changes = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      MemberClient client = client(i);
      String url = "http://127.0.0.1:" + (i + 1);
      changes.add(
          CompletableFuture.runAsync(
              () -> client.memberAdd(url, false), task -> new Thread(task).start()));
    }
    changes.forEach(CompletableFuture::join);
    assertThat(names(0)).hasSize(6);
  }

  @Test
  void unstartedMemberDoesNotBlockQuorum() throws Exception {
    cluster = TestClusters.start(dir, 1, "--strict-reconfig-check=true");
    long absent = client(0).memberAdd("http://127.0.0.1:1", false).getMember().getID();
    var _ = client(0).put("k", "v");
    assertThat(client(0).memberList(true).getMembersList())
        .filteredOn(member -> member.getID() == absent)
        .singleElement()
        .satisfies(member -> {
          assertThat(member.getName()).isEmpty();
          assertThat(member.getClientURLsList()).isEmpty();
          assertThat(member.getIsLearner()).isFalse();
        });
    assertFails(
        KvError.NOT_ENOUGH_STARTED_MEMBERS, () -> client(0).memberAdd("http://127.0.0.1:2", false));
    assertFails(KvError.NOT_ENOUGH_STARTED_MEMBERS, () -> client(0).memberRemove(id(0)));
    assertThat(client(0).memberRemove(absent).getMembersList()).hasSize(1);
    assertFails(KvError.NOT_ENOUGH_STARTED_MEMBERS, () -> client(0).memberRemove(id(0)));
  }

  @Test
  void strictReconfigCheckCanBeDisabled() throws Exception {
    cluster = TestClusters.start(dir, 1, "--max-learners=2");
    for (int i = 1; i <= 3; i++) {
      assertThat(client(0).memberAdd("http://127.0.0.1:" + i, false).getMembersList())
          .hasSize(1 + i);
    }
    for (int i = 4; i <= 5; i++) {
      assertThat(client(0).memberAdd("http://127.0.0.1:" + i, true).getMember().getIsLearner())
          .isTrue();
    }
    assertFails(KvError.TOO_MANY_LEARNERS, () -> client(0).memberAdd("http://127.0.0.1:6", true));
    var _ = client(0).put("k", "v");
  }

  @Test
  void invalidUrlsAndUnknownMembersAreRejected() throws Exception {
    start(1);
    assertFails(KvError.MEMBER_BAD_URLS, () -> client(0).memberAdd("", false));
    assertFails(KvError.MEMBER_BAD_URLS, () -> client(0).memberAdd("http://a", false));
    assertFails(KvError.MEMBER_BAD_URLS, () -> client(0).memberAdd("http://a:1/path", false));
    assertFails(KvError.MEMBER_BAD_URLS, () -> client(0).memberAdd("mailto:a", false));
    assertFails(KvError.MEMBER_BAD_URLS, () -> client(0).memberUpdate(id(0), "a:1"));
    assertFails(
        KvError.PEER_URL_EXISTS, () -> client(0).memberAdd(cluster.member(0).peerUrl(), false));
    assertFails(KvError.MEMBER_NOT_FOUND, () -> client(0).memberUpdate(5, "http://a:1"));
    assertFails(KvError.MEMBER_NOT_FOUND, () -> client(0).memberRemove(5));
  }

  @Test
  void joinFailsForUnexpectedOrBootstrappedMember() throws Exception {
    start(2);
    int unexpected = cluster.newMember().number();
    startRefused(unexpected, "member count is unequal");
    long id = client(0).memberAdd("http://127.0.0.1:1", false).getMember().getID();
    startRefused(
        unexpected, "PeerURLs: no match found for member (m2, [" + cluster.member(2).peerUrl());
    assertThat(client(0).memberUpdate(id, cluster.member(unexpected).peerUrl()).getMembersList())
        .hasSize(3);
    cluster.member(unexpected).launch(ClusterMember.JOIN);
    cluster.member(unexpected).awaitReady();
    cluster.member(unexpected).stop();
    // The member has lost its disk.
    startRefused(unexpected, "member " + new MemberId(id) + " has already been bootstrapped");
    long founder = id(1);
    cluster.member(1).stop();
    assertThatThrownBy(() -> cluster.member(1).start("--data-dir=" + dir.resolve("blank")))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("member " + new MemberId(founder) + " has already been bootstrapped");
    cluster.member(0).stop();
    assertThatThrownBy(() ->
            cluster
                .member(unexpected)
                .launch(
                    ClusterMember.JOIN,
                    "--data-dir=" + dir.resolve("refused"),
                    "--heartbeat-interval=10",
                    "--election-timeout=50"))
        .hasMessageContaining("cannot fetch cluster info from peer urls");
    assertThat(dir.resolve("refused")).doesNotExist();
  }

  private void startRefused(int member, String message) {
    assertThatThrownBy(() ->
            cluster
                .member(member)
                .launch(ClusterMember.JOIN, "--data-dir=" + dir.resolve("refused")))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(message)
        .message()
        .hasLineCount(1);
    assertThat(dir.resolve("refused")).doesNotExist();
  }

  private void start(int size) throws Exception {
    cluster = TestClusters.start(dir, size, FAST_ELECTIONS);
  }

  /** Adds a member and waits until it is ready. It may become a voter later. */
  private int addVoter(int through) throws Exception {
    int added = cluster.newMember().number();
    assertThat(
            client(through).memberAdd(cluster.member(added).peerUrl(), false).getMember().getID())
        .isNotZero();
    cluster.member(added).launch(ClusterMember.JOIN);
    cluster.member(added).awaitReady();
    return added;
  }

  private void promote(int through, long id) {
    assertThat(client(through).memberPromote(id).getMembersList()).noneMatch(Member::getIsLearner);
  }

  private void awaitVoters(int count) {
    cluster.await(() -> {
      NodeStatus status = cluster.awaitLeader().server().node().status();
      return status.membership().voters().size() == count && !status.membership().isJoint();
    });
  }

  private MemberClient client(int member) {
    return clients.computeIfAbsent(member, m -> new MemberClient(cluster, m));
  }

  private long id(int member) {
    return MemberId.of(cluster.member(member).server().node().status().self()).value();
  }

  private List<String> names(int member) {
    return client(member).memberList(true).getMembersList().stream().map(Member::getName).toList();
  }

  private int hash(int member, long revision) {
    return client(member)
        .maintenance()
        .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
        .getHash();
  }

  private long keysBelow(int member, String prefix) {
    ByteString from = ByteString.copyFromUtf8(prefix);
    ByteString to = ByteString.copyFromUtf8(prefix.substring(0, prefix.length() - 1) + "0");
    return client(member)
        .kv()
        .range(RangeRequest.newBuilder().setKey(from).setRangeEnd(to).setCountOnly(true).build())
        .getCount();
  }
}
