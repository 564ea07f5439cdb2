package io.balsa.kv.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@link ProcessRef} signals only the referenced process. */
class ProcessRefTest {
  private static final Duration DEADLINE = Duration.ofSeconds(10);

  private final Process sleeper;
  private final ProcessRef ref;

  ProcessRefTest() throws IOException {
    sleeper = new ProcessBuilder("sleep", "600").start();
    ref = ProcessRef.of(sleeper);
  }

  @AfterEach
  void end() throws InterruptedException {
    sleeper.destroyForcibly().waitFor();
  }

  @Test
  void killEndsProcess() {
    assertThat(ref.isAlive()).isTrue();

    ref.kill();

    assertThat(ref.awaitExit(DEADLINE)).isTrue();
  }

  @Test
  void ignoresProcessWithDifferentStartTime() {
    ProcessRef stale = new ProcessRef(ref.pid(), ref.started().minus(Duration.ofHours(1)));

    stale.kill();
    stale.terminate();
    stale.pause();

    assertThat(stale.isAlive()).isFalse();
    assertThat(ref.isAlive()).isTrue();
    assertThat(ref.isPaused()).isFalse();
  }

  @Test
  void pausesAndResumesProcess() {
    ref.pause();
    assertThat(Await.holds(DEADLINE, ref::isPaused)).isTrue();

    ref.resume();
    assertThat(Await.holds(DEADLINE, () -> !ref.isPaused())).isTrue();
  }
}
