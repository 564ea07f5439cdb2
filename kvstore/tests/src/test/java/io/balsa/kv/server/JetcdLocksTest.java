package io.balsa.kv.server;

import static io.balsa.kv.server.Jetcd.bytes;
import static io.balsa.kv.server.Jetcd.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.testkit.cluster.Cluster;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.election.NoLeaderException;
import io.etcd.jetcd.election.NotLeaderException;
import io.etcd.jetcd.lock.LockResponse;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** jetcd's locks and elections, with clients of different members. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class JetcdLocksTest {
  private Cluster cluster;
  private MemberClient plain;
  private Client one;
  private Client other;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 3);
    plain = new MemberClient(cluster, 2);
    one = Client.builder().endpoints(cluster.member(0).clientUrl()).build();
    other = Client.builder().endpoints(cluster.member(1).clientUrl()).build();
  }

  @AfterAll
  void stop() {
    one.close();
    other.close();
    plain.close();
    cluster.close();
  }

  @Test
  void unlockPassesLockToNextWaiter() throws Exception {
    ByteSequence name = bytes("jetcd/lock");
    LockResponse held = join(one.getLockClient().lock(name, lease(one, 60)));
    CompletableFuture<LockResponse> waiting = other.getLockClient().lock(name, lease(other, 60));
    cluster.await(() -> plain.queue("jetcd/lock").size() == 2);
    assertThat(waiting).isNotDone();
    join(one.getLockClient().unlock(held.getKey()));
    assertThat(join(waiting).getKey()).isNotEqualTo(held.getKey());
    join(other.getLockClient().unlock(join(waiting).getKey()));
    assertThat(plain.queue("jetcd/lock")).isEmpty();
  }

  @Test
  void expiredLeaseReleasesLock() throws Exception {
    ByteSequence name = bytes("jetcd/expiring");
    LockResponse held = join(one.getLockClient().lock(name, lease(one, 2)));
    LockResponse next = join(other.getLockClient().lock(name, lease(other, 60)));
    assertThat(next.getKey()).isNotEqualTo(held.getKey());
  }

  @Test
  void observerSeesLeaderAndItsSuccessor() throws Exception {
    ByteSequence name = bytes("jetcd/election");
    LeaderObserver observer = new LeaderObserver();
    Election election = one.getElectionClient();
    assertThatThrownBy(() -> join(election.leader(name)))
        .hasRootCauseInstanceOf(NoLeaderException.class);
    election.observe(name, observer);

    LeaderKey first = join(election.campaign(name, lease(one, 60), bytes("a"))).getLeader();
    assertThat(next(observer)).isEqualTo("a");
    join(other.getElectionClient().proclaim(first, bytes("b")));
    assertThat(next(observer)).isEqualTo("b");
    assertThat(join(election.leader(name)).getKv().getKey()).isEqualTo(first.getKey());

    CompletableFuture<CampaignResponse> successor =
        other.getElectionClient().campaign(name, lease(other, 60), bytes("c"));
    cluster.await(() -> plain.queue("jetcd/election").size() == 2);
    assertThat(successor).isNotDone();
    join(election.resign(first));
    assertThat(next(observer)).isEqualTo("c");
    assertThat(join(successor).getLeader().getRevision()).isGreaterThan(first.getRevision());
    assertThatThrownBy(() -> join(election.proclaim(first, bytes("d"))))
        .hasRootCauseInstanceOf(NotLeaderException.class);
  }

  private static long lease(Client client, long ttlSeconds) throws Exception {
    return join(client.getLeaseClient().grant(ttlSeconds)).getID();
  }

  private static String next(LeaderObserver observer) throws Exception {
    LeaderResponse next = observer.responses.poll(30, TimeUnit.SECONDS);
    assertThat(next).as("next leader").isNotNull();
    return next.getKv().getValue().toString();
  }

  /** Records responses and ignores the end of the stream. */
  private static final class LeaderObserver implements Election.Listener {
    final BlockingQueue<LeaderResponse> responses = new LinkedBlockingQueue<>();

    @Override
    public void onNext(LeaderResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
