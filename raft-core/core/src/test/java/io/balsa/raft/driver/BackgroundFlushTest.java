package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.spi.RaftRuntime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class BackgroundFlushTest {
  private final RaftRuntime runtime = new ThreadRuntime();
  private final RuntimeException failure = new StorageException("I/O error");
  private final BackgroundFlush flush =
      new BackgroundFlush(() -> {
        throw failure;
      });

  @Test
  void failureReachesTheWriter() {
    flush.run();
    assertThatThrownBy(() -> flush.finish(runtime)).isSameAs(failure);
  }

  @Test
  void flushThatHasNotBegunIsDropped() {
    flush.finish(runtime);
    flush.run();
    assertThatCode(() -> flush.finish(runtime)).doesNotThrowAnyException();
  }
}
