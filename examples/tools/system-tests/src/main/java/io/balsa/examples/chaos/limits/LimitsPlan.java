package io.balsa.examples.chaos.limits;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The options of the workload {@code limits}. The constructor throws a {@link HarnessException} if they can't be honoured.
 *
 * @param loadNames the kinds of load, or {@code all}
 * @param faultNames the kinds of faults, or {@code all}, or {@code none}
 */
public record LimitsPlan(
    double minutes,
    int nodes,
    long seed,
    List<String> loadNames,
    List<String> faultNames,
    int firstRound) {
  public LimitsPlan {
    loadNames = List.copyOf(loadNames);
    faultNames = List.copyOf(faultNames);
    Testbed.require(!select("load", Load.values(), loadNames).isEmpty(), "a run needs a load");
    List<Shortage> faults = select("fault", Shortage.values(), faultNames);
    Testbed.require(
        faults.stream().noneMatch(Shortage::needsMounts)
            || Files.isWritable(Path.of("/dev/loop-control")),
        "the faults of disks need root and loop devices; without them, use --faults %s",
        Stream.of(Shortage.values())
            .filter(fault -> !fault.needsMounts())
            .map(Draw::label)
            .collect(Collectors.joining(",")));
  }

  /** Returns a description of each kind of fault, by its name. */
  public static Map<String, String> faultMeanings() {
    Map<String, String> meanings = new LinkedHashMap<>();
    Stream.of(Shortage.values()).forEach(fault -> meanings.put(Draw.label(fault), fault.meaning()));
    return meanings;
  }

  /** Returns the command that repeats this run with the same random sizes and choices. */
  public String replay() {
    return String.format(
        Locale.ROOT,
        "examples/tools/run chaos --workload limits --minutes %s --nodes %d --seed %d --loads %s --faults %s --first-round %d",
        minutes,
        nodes,
        seed,
        String.join(",", loadNames),
        String.join(",", faultNames),
        firstRound);
  }

  List<Load> loads() {
    return select("load", Load.values(), loadNames);
  }

  List<Shortage> faults() {
    return select("fault", Shortage.values(), faultNames);
  }

  /**
   * Returns the kind at this position of an endless random sequence. The sequence uses each kind once before it repeats any, so
   * that even a short run has them all.
   */
  <T> T deal(List<T> kinds, int position, String purpose) {
    List<T> shuffled = new ArrayList<>(kinds);
    Collections.shuffle(shuffled, new Random(random(position / kinds.size(), purpose).nextLong()));
    return shuffled.get(position % kinds.size());
  }

  /** Returns a random generator for one round and purpose. Its numbers don't depend on earlier rounds. */
  SplittableRandom random(int round, String purpose) {
    return new SplittableRandom(
        new SplittableRandom(seed).nextLong() + ((long) purpose.hashCode() << 32) + round);
  }

  private static <T extends Enum<T>> List<T> select(String what, T[] kinds, List<String> names) {
    if (names.equals(List.of("all"))) {
      return List.of(kinds);
    }
    if (names.equals(List.of("none"))) {
      return List.of();
    }
    List<String> known = Stream.of(kinds).map(Draw::label).toList();
    for (String name : names) {
      Testbed.require(
          known.contains(name),
          "unknown %s '%s'; this workload has: %s",
          what,
          name,
          String.join(", ", known));
    }
    return names.stream().map(name -> kinds[known.indexOf(name)]).toList();
  }
}
