package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.StartupException;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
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
