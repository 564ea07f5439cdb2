package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.peer.PeerHttp;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An embedding program may retry a failed start, so each attempt must release what it has acquired. */
@Timeout(60)
final class StartFailureTest {
  private static final MemberEnvironment UNREADABLE_LOG =
      new MemberEnvironment() {
        @Override
        public LogStore log(Path dir) {
          throw new StorageException("can't read the log");
        }
      };

  @TempDir private Path dir;

  @Test
  void newMemberOfRunningEtcdNamesTheWaysToMove() throws Exception {
    try (Cluster cluster = TestClusters.stopped(dir, 2);
        ServerSocket etcd =
            new ServerSocket(cluster.member(1).peerPort(), 1, InetAddress.getLoopbackAddress())) {
      var start = CompletableFuture.runAsync(() -> cluster.member(0).launch(ClusterMember.JOIN));
      try (Socket connection = etcd.accept()) {
        assertThat(
                new BufferedReader(
                        new InputStreamReader(
                            connection.getInputStream(), StandardCharsets.ISO_8859_1))
                    .readLine())
            .isNotNull();
        connection
            .getOutputStream()
            .write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThatThrownBy(start::join).hasMessageContainingAll("runs etcd", PeerHttp.ETCD_ADVICE);
      }
    }
  }

  @Test
  void failureToOpenLogStopsAllThreads() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      cluster.member(0).stop();
      Set<Thread> before = Thread.getAllStackTraces().keySet();

      assertThatThrownBy(() -> KvServer.start(cluster.member(0).config(), UNREADABLE_LOG))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("can't read the log");

      Set<Thread> started = new HashSet<>(Thread.getAllStackTraces().keySet());
      started.removeAll(before);
      for (Thread thread : started) {
        thread.join(TimeUnit.SECONDS.toMillis(10));
      }
      assertThat(started).filteredOn(Thread::isAlive).isEmpty();
    }
  }
}
