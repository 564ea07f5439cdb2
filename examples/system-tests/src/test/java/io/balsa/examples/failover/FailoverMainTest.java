package io.balsa.examples.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.command.Commands;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Everything that runs no servers. */
final class FailoverMainTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--client=perl  | --client: there is no client 'perl'",
        "--failures=0   | --failures must be at least 1, not 0",
        "--leases=5,x   | --leases: '5,x' isn't a list of seconds, such as 5,8",
        "--leases=0     | --leases: TTLs must be at least 1, not 0",
        "--unknown      | Unknown option: '--unknown'"
      })
  void explainsInvalidOptions(String option, String message) {
    StringWriter err = new StringWriter();
    PrintWriter out = new PrintWriter(new StringWriter());
    assertThat(Commands.execute(new FailoverMain(), out, new PrintWriter(err, true), option))
        .isEqualTo(2);
    assertThat(err.toString()).startsWith("client-failover: " + message);
  }

  @Test
  void errorsOfDifferentConnectionsAreEqual() {
    assertThat(ClientRun.normalize("error put: 127.0.0.1:24000 is down after 12345 ms"))
        .isEqualTo(ClientRun.normalize("error put: 127.0.0.1:24010 is down after 54321 ms"))
        .isEqualTo("put: HOST is down after N ms");
  }
}
