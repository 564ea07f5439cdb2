package io.balsa.kv.testkit.process;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Detects whether starting programs make progress: they log new messages or use CPU time. Not thread-safe. */
final class StartupProgress {
  /** The CPU time that counts as progress. A stuck program takes several minutes to use this much. */
  private static final Duration CPU_STEP = Duration.ofSeconds(5);

  private final List<Startup> programs;
  private final LongSupplier nanoClock;
  private final long startedAt;
  private final Set<String> messages = new HashSet<>();
  private Duration cpuTime = Duration.ZERO;
  private long progressAt;

  StartupProgress(List<Startup> programs, LongSupplier nanoClock) {
    this.programs = programs;
    this.nanoClock = nanoClock;
    this.startedAt = nanoClock.getAsLong();
    this.progressAt = startedAt;
  }

  Duration totalTime() {
    return Duration.ofNanos(nanoClock.getAsLong() - startedAt);
  }

  Duration timeWithoutProgress() {
    boolean hasNewMessage = false;
    for (Startup program : programs) {
      for (String line : LogTail.of(program.log())) {
        hasNewMessage |=
            messages.add(program.name() + LogTail.message(line).replaceAll("[0-9]+", "#"));
      }
    }
    Duration used =
        programs.stream()
            .map(each -> each.process().cpuTime())
            .reduce(Duration.ZERO, Duration::plus);
    if (hasNewMessage || used.minus(cpuTime).compareTo(CPU_STEP) >= 0) {
      cpuTime = used;
      progressAt = nanoClock.getAsLong();
    }
    return Duration.ofNanos(nanoClock.getAsLong() - progressAt);
  }

  /** Returns a line such as {@code waiting for n1, n2 to pass a health check (20 s); n1 last logged: became leader}. */
  String describe(Collection<Startup> starting) {
    Startup first = starting.iterator().next();
    return String.format(
        "waiting for %s to pass a health check (%d s); %s last logged: %s",
        starting.stream().map(Startup::name).collect(Collectors.joining(", ")),
        totalTime().toSeconds(),
        first.name(),
        LogTail.latestMessage(first.log()));
  }
}
