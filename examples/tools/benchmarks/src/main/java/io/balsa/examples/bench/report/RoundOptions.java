package io.balsa.examples.bench.report;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for the number and duration of rounds. */
public final class RoundOptions {
  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "Rounds per case (default: 3; quick: 1).")
  private @Nullable Integer count;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "The measured duration of a round (default: 5; quick: 1).")
  private @Nullable Double measured;

  @Option(
      names = "--warm-up",
      paramLabel = "S",
      description =
          "The warm-up of each system, or in bench kv of each workload (default: 20; quick: 2).")
  private @Nullable Double warmUp;

  public int count(boolean quick) {
    return count != null ? count : quick ? 1 : 3;
  }

  public Duration measured(boolean quick) {
    return seconds(measured, quick ? 1 : 5);
  }

  public Duration warmUp(boolean quick) {
    return seconds(warmUp, quick ? 2 : 20);
  }

  private static Duration seconds(@Nullable Double given, double otherwise) {
    return Duration.ofNanos(Math.round(1e9 * (given != null ? given : otherwise)));
  }
}
