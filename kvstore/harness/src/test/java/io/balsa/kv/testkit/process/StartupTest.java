package io.balsa.kv.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Waiting for a member that never becomes healthy. */
class StartupTest {
  private final Process sleeper = new ProcessBuilder("sleep", "600").start();
  private final ProcessRef ref = ProcessRef.of(sleeper);

  @TempDir Path temporary;

  StartupTest() throws IOException {}

  @AfterEach
  void end() throws InterruptedException {
    sleeper.destroyForcibly().waitFor();
  }

  @Test
  void failsWithoutProgress() {
    assertThatThrownBy(() -> Startup.await(List.of(member()), Duration.ofMillis(500)))
        .isInstanceOf(HarnessException.class)
        .hasMessageContaining("n1 made no progress");
  }

  @Test
  void onlyNewMessagesAreProgress() throws IOException {
    Startup member = member();
    AtomicLong nanos = new AtomicLong();
    StartupProgress progress = new StartupProgress(List.of(member), nanos::get);
    log(member, "WARN [main] KvServer: waiting for n2: 1 of 3 members connected");
    assertThat(progress.timeWithoutProgress()).isZero();
    nanos.set(Duration.ofSeconds(20).toNanos());
    log(member, "WARN [main] KvServer: waiting for n2: 2 of 3 members connected");
    assertThat(progress.timeWithoutProgress()).hasSeconds(20);

    log(member, "INFO [main] KvServer: became leader");
    assertThat(progress.timeWithoutProgress()).isZero();
    assertThat(progress.describe(List.of(member)))
        .isEqualTo("waiting for n1 to pass a health check (20 s); n1 last logged: became leader");
  }

  private static void log(Startup member, String line) throws IOException {
    Files.writeString(
        member.log(),
        "2026-12-20T13:57:02.596Z " + line + "\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  @Test
  void failsWhenProcessExits() throws InterruptedException {
    sleeper.destroyForcibly().waitFor();

    assertThatThrownBy(() -> Startup.await(List.of(member()), Startup.PATIENCE))
        .isInstanceOf(HarnessException.class)
        .hasMessageContaining("n1 exited");
  }

  private Startup member() {
    return new Startup("n1", temporary.resolve("log"), ref, () -> false);
  }
}
