package io.balsa.examples.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server that can't start reports the reason on one line and changes no files. */
@Tag("slow")
class RefusedStartProcessIT {
  private static final Duration DEADLINE = Duration.ofSeconds(60);

  private final ServerProgram home = ServerProgram.balsa();

  @TempDir Path dir;

  @Test
  void rejectsUnknownFlag() throws Exception {
    assertStartFails(newMember(), "no-such-flag", "--no-such-flag=1");
  }

  @Test
  void rejectsPortInUse() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      int port = taken.getLocalPort();
      assertStartFails(newMember(), "" + port, "--listen-client-urls=http://127.0.0.1:" + port);
      assertStartFails(newMember(), "" + port, "--listen-peer-urls=http://127.0.0.1:" + port);
    }
  }

  @Test
  void rejectsDataDirectoryInUse() throws Exception {
    ClusterMember member = stoppedCluster(1).member(0);
    Path lockFile = member.filesDir().resolve("lock");

    try (FileChannel channel = FileChannel.open(lockFile, StandardOpenOption.WRITE);
        FileLock held = channel.lock()) {
      assertThat(held.isValid()).isTrue();
      assertStartFails(member, "is in use");
    }
  }

  @Test
  void rejectsDataDirectoryOfAnotherMemberOrCluster() throws Exception {
    Cluster cluster = stoppedCluster(3);
    ClusterMember first = cluster.member(0);

    assertStartFails(
        cluster.member(1), "belongs to another member", "--data-dir=" + first.dataDir());
    assertStartFails(first, "belongs to another cluster", "--initial-cluster-token=another");
  }

  private Cluster stoppedCluster(int members) {
    try (Cluster cluster = Cluster.of(home).dir(dir).size(members).start()) {
      cluster.stopAll();
      return cluster;
    }
  }

  private ClusterMember newMember() {
    return Cluster.of(home).dir(dir).size(1).build().member(0);
  }

  private void assertStartFails(ClusterMember member, String reason, String... flags)
      throws IOException, InterruptedException {
    Listing before = Listing.of(dir.resolve("n1"));

    Finished finished = Finished.run(member.command(flags), DEADLINE);

    assertThat(finished.exitCode()).as("%s", finished).isNotZero();
    assertThat(finished.err()).hasLineCount(1).startsWith("balsa: ").contains(reason);
    assertThat(Listing.of(dir.resolve("n1"))).isEqualTo(before);
  }
}
