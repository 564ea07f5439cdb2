package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.call.Fitness;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Await;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.disk.InterceptedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member stops during the last step of its start, the write of the file {@code members}. This needs real threads, because nothing
 * can happen during a simulated write.
 */
@Timeout(60)
final class StopBeforeReadyTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir private Path dir;
  private final HoldingDisk disk = new HoldingDisk();

  @Test
  void closedMemberFinishesItsWriteButStartsNoFeature() throws Exception {
    try (Cluster cluster = TestClusters.stopped(dir, 1)) {
      ServerConfig config = cluster.member(0).config();
      LocalMember member = start(config);
      Thread writer = disk.writer.get();

      var closed = CompletableFuture.runAsync(member::close);
      Await.until("the stop has begun", TIMEOUT, member.engine().ready()::isDone);
      disk.mayWrite.complete(null);
      closed.get();
      writer.join();

      assertThat(member.engine().context().fitness().state()).isEqualTo(Fitness.State.STARTING);
      assertThat(DataDirectory.filesIn(config.dataDir()).resolve("members")).exists();
    }
  }

  @Test
  void failureOfTheLogEndsTheWaitForReadiness() throws Exception {
    try (Cluster cluster = TestClusters.stopped(dir, 1)) {
      LocalMember member = start(cluster.member(0).config());
      try {
        disk.writer.get();

        disk.isBroken = true;
        var grant = LeaseGrantRequest.newBuilder().setID(1).setTTL(10);
        var _ =
            member.engine().context().router().propose(KvCommand.newBuilder().setLeaseGrant(grant));

        assertThat(member.engine().ready()).failsWithin(TIMEOUT);
        assertThat(member.engine().ready()).isCompletedExceptionally();
      } finally {
        disk.mayWrite.complete(null);
        member.close();
      }
    }
  }

  private LocalMember start(ServerConfig config) {
    MemberEnvironment environment =
        new MemberEnvironment() {
          @Override
          public Disk disk() {
            return disk;
          }
        };
    LocalMember member =
        LocalMember.open(
            config, environment, resources -> new TcpFrontend(config, resources, channels -> {}));
    member.publish();
    return member;
  }

  /** Holds the write of the file {@code members}. */
  private static final class HoldingDisk extends InterceptedDisk {
    final CompletableFuture<Thread> writer = new CompletableFuture<>();
    final CompletableFuture<Void> mayWrite = new CompletableFuture<>();
    volatile boolean isBroken;

    HoldingDisk() {
      super(Disk.ofSystem());
    }

    @Override
    protected boolean intercept(Call call) throws IOException {
      if (isBroken) {
        throw new IOException("Input/output error");
      }
      return false;
    }

    @Override
    public void replace(Path directory, String name, byte[] content) throws IOException {
      if (name.equals("members")) {
        writer.complete(Thread.currentThread());
        mayWrite.join();
      }
      super.replace(directory, name, content);
    }
  }
}
