package io.balsa.examples.tickets;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests {@code examples/bin/tickets}. */
@Timeout(180)
@Tag("slow")
class TicketsTourTest {
  @Test
  void numbersContinueAfterTheLeaderIsKilled() {
    var out = new ByteArrayOutputStream();
    TicketsTour.run(new PrintStream(out, true, UTF_8));
    assertThat(out.toString(UTF_8))
        .containsSubsequence("3 replicas: ready", "ticket 1", "killing", "ticket 2");
  }
}
