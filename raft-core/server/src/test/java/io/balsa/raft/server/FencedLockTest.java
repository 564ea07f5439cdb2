package io.balsa.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.memory.MemoryNetwork;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the blocking methods of the locks, which need real threads. The test kit has the other tests of locks. */
@Timeout(120)
final class FencedLockTest {
  @Test
  void lockIsReentrantAndBelongsToItsThread(@TempDir Path dir) throws Exception {
    FencedLock lock;
    try (RaftServer server = MemoryServers.builder("a", "a=a", new MemoryNetwork(), dir).start()) {
      server.admin().bootstrap();
      ReplicatedLocks locks = server.locks();
      lock = locks.get("a");
      lock.lock();
      long token = lock.token();
      assertThat(locks.get("a").tryLock(0, TimeUnit.SECONDS)).isTrue();
      lock.unlock();
      assertThat(lock.token()).isEqualTo(token);
      boolean isShared = CompletableFuture.supplyAsync(lock::tryLock).get();
      assertThat(isShared).isFalse();

      lock.unlock();
      assertThatThrownBy(lock::unlock).hasMessageContaining("doesn't hold");
      assertThat(locks.leader("a").get()).isEmpty();
      assertThat(lock.tryLock()).isTrue();
      assertThat(lock.token()).isGreaterThan(token);
    }
    assertThatThrownBy(lock::tryLock).hasMessageContaining("was lost");
    assertThatThrownBy(lock::unlock).hasMessageContaining("was lost");
  }
}
