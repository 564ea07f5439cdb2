package io.balsa.examples.chaos.fault;

import static io.balsa.examples.chaos.fault.Fault.fault;

import io.balsa.examples.chaos.cluster.Supervisor.Start;
import io.balsa.examples.chaos.fault.Fault.Injection;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Clock faults. Stateless. */
final class ClockFaults {
  private static final List<String> OFFSETS =
      List.of("-3650d", "-1h", "-30s", "+30s", "+1h", "+3650d");

  private ClockFaults() {}

  static List<Fault> all() {
    return List.of(
        fault("clock", "one member's wall clock is off by 30 s to 10 years", ClockFaults::offset)
            .needing(
                "libfaketime (Debian: libfaketime; or LIBFAKETIME=its path)",
                world -> ExternalTools.libfaketime().isPresent()));
  }

  /** Restarts a member with a wrong wall clock. */
  private static Injection offset(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    String offset = FaultContext.any(random, OFFSETS);
    String description = world.text(victim) + " by " + offset;
    Path library = ExternalTools.libfaketime().orElseThrow();
    world.supervisor().kill(victim);
    Start faked =
        new Start(
            List.of(),
            Map.of(
                "LD_PRELOAD", library.toString(), "FAKETIME", offset, "FAKETIME_DONT_RESET", "1"),
            /* mayFail= */ false);
    world.supervisor().launch(victim, faked);
    return new Injection(
        description,
        FaultContext.between(random, 4_000, 10_000),
        () -> world.supervisor().kill(victim));
  }
}
