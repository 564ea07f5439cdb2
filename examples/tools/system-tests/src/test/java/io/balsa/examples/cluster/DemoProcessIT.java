package io.balsa.examples.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.process.Finished;
import io.balsa.kv.testkit.process.Trees;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code examples/bin/cluster demo}, the first command in README.md. */
@Tag("slow")
class DemoProcessIT {

  @Test
  void demoShowsFailoverAndSucceeds() throws Exception {
    String script = Trees.repository().resolve("examples/bin/cluster").toString();

    Finished demo =
        Finished.run(
            List.of(script, "demo"), "", Map.of("BALSA_BUILD", "never"), Duration.ofMinutes(3));

    assertThat(demo.exitCode()).as("%s", demo).isZero();
    // On a busy machine, the start takes longer than ten seconds, and the command shows its
    // progress.
    assertThat(demo.err().lines().filter(line -> !line.startsWith("waiting for "))).isEmpty();
    assertThat(demo.out())
        .contains(
            "DELETE session/alice",
            "kill -9",
            "first write acknowledged after",
            "all members have identical data")
        .doesNotContain("\u001b");
  }
}
