package io.balsa.examples.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.command.Commands;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

/** Runs {@code examples/bin/crash-rounds} briefly. */
class CrashRoundsProcessIT {

  @Test
  void killedMembersLoseNoAcknowledgedWrite() {
    StringWriter output = new StringWriter();

    int status =
        Commands.execute(
            new CrashRounds(), new PrintWriter(output), new PrintWriter(output), "--rounds=2");

    assertThat(status).as("%s", output).isZero();
    assertThat(output.toString()).contains("2 passed, 0 failed").contains("writes acknowledged");
  }
}
