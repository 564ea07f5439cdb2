package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WarmUpTest {
  private static final AtomicBoolean IS_INITIALIZED = new AtomicBoolean();

  @Test
  void initializesClassesUntilOneLacksItsLibrary(@TempDir Path dir) throws IOException {
    Path lib = Files.createDirectory(dir.resolve("my programs"));
    Files.write(
        lib.resolve("balsa.classes"), List.of(First.class.getName(), Unlinked.class.getName()));
    Files.writeString(lib.resolve("balsa.directives"), "{match: \"none.*\", inline: \"-none.*\"}");

    assertThatThrownBy(() -> WarmUp.run(lib)).isInstanceOf(UnsatisfiedLinkError.class);

    assertThat(IS_INITIALIZED).isTrue();
  }

  @Test
  void waitEndsWithTheFirstIdlePauseOrAfterFifteenSeconds() {
    assertThat(pausesIfBusyFor(0)).isEqualTo(1);
    assertThat(pausesIfBusyFor(20)).isEqualTo(21);
    assertThat(pausesIfBusyFor(1_000)).isEqualTo(75);
  }

  private static int pausesIfBusyFor(int busyPauses) {
    AtomicInteger pauses = new AtomicInteger();
    WarmUp.awaitIdle(
        () -> Duration.ofMillis(100L * Math.min(busyPauses, pauses.get())),
        pauses::incrementAndGet);
    return pauses.get();
  }

  static final class Unlinked {
    static final int LIMIT = limit();

    private static native int limit();
  }

  static final class First {
    static {
      IS_INITIALIZED.set(true);
    }
  }
}
