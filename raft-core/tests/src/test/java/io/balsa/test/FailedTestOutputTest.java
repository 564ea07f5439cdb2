package io.balsa.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.slf4j.LoggerFactory;

@Tag("slow")
final class FailedTestOutputTest {
  @Test
  void onlyTheOutputOfFailedTestsIsPrinted() throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process run =
        new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-Dbalsa.test.quiet=true",
                "-cp",
                System.getProperty("java.class.path"),
                Example.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .containsSubsequence(
            "failed test", "Example second()", "from a member", "from a failing test")
        .doesNotContain("from a passing test");
  }

  @Test
  void longOutputLosesItsBeginning() {
    OutputTail tail = new OutputTail(4);
    tail.write("abcdefg".getBytes(StandardCharsets.UTF_8), 1, 6);

    assertThat(tail.take()).isEqualTo("(2 earlier bytes are left out)\ndefg");
    assertThat(tail.take()).isEmpty();
  }

  /** Runs in its own JVM, because the standard streams are global. */
  @TestMethodOrder(MethodOrderer.MethodName.class)
  static final class Example {
    public static void main(String[] args) {
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(selectClass(Example.class))
                  .build());
    }

    @Test
    void first() {
      System.out.println("from a passing test");
    }

    @Test
    void second() {
      CompletableFuture.runAsync(() -> LoggerFactory.getLogger("m1").error("from a member")).join();
      System.err.println("from a failing test");
      fail("on purpose");
    }

    @Test
    void third() {
      System.err.println("from a passing test");
    }
  }
}
