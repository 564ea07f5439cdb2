package io.balsa.examples.chaos.fault;

import static io.balsa.examples.chaos.fault.Fault.fault;

import io.balsa.examples.chaos.fault.Fault.Injection;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** Changes of users and of authentication. A run that includes one of these faults has authentication enabled. Stateless. */
public final class AuthFaults {
  private static final List<Fault> ALL =
      List.of(
          fault(
                  "auth",
                  "a user is deleted, or authentication is disabled and enabled",
                  AuthFaults::change)
              .exclusive(),
          fault(
                  "auth-power",
                  "like auth, directly followed by a power failure",
                  ProcessFaults.thenPowerFailure(AuthFaults::change))
              .exclusive());

  private AuthFaults() {}

  public static List<Fault> all() {
    return ALL;
  }

  private static Injection change(FaultContext world, SplittableRandom random) {
    return new Injection(world.accounts().nextChange(world), Duration.ofSeconds(2), () -> {});
  }
}
