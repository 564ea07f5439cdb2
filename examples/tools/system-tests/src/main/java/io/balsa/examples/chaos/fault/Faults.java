package io.balsa.examples.chaos.fault;

import io.balsa.kv.testkit.process.HarnessException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** All kinds of faults, by name. */
public final class Faults {
  private static final List<Fault> ALL =
      Stream.of(
              ProcessFaults.all(),
              LinkFaults.all(),
              DiskFaults.all(),
              OperatorFaults.all(),
              ClockFaults.all(),
              FailpointFaults.all(),
              MemberFaults.all(),
              AuthFaults.all(),
              List.of(UpgradeFaults.UPGRADE))
          .flatMap(List::stream)
          .toList();

  private Faults() {}

  public static List<Fault> all() {
    return ALL;
  }

  /**
   * Returns the default faults: all except the upgrade, after which the rest of the run would test only the simulated next
   * release.
   */
  public static List<Fault> usual() {
    return ALL.stream().filter(fault -> !fault.equals(UpgradeFaults.UPGRADE)).toList();
  }

  /** @throws HarnessException for an unknown name */
  public static List<Fault> named(List<String> names) {
    List<Fault> named = new ArrayList<>();
    for (String name : names) {
      named.add(
          ALL.stream()
              .filter(fault -> fault.name().equals(name))
              .findFirst()
              .orElseThrow(() ->
                  new HarnessException(
                      "unknown fault '"
                          + name
                          + "'; known faults: "
                          + String.join(", ", ALL.stream().map(Fault::name).toList()))));
    }
    return named;
  }
}
