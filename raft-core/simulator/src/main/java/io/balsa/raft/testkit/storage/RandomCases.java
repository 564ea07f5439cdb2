package io.balsa.raft.testkit.storage;

import java.util.SplittableRandom;

/**
 * The number of cases in a randomized test and the seed of the first case. The system properties {@code -Dname.cases}
 * and {@code -Dname.seed} set both. By default, each build runs a few cases with a new seed and prints the seed, so
 * that the run can be repeated.
 *
 * @param name the prefix of the properties, such as {@code crash}
 */
public record RandomCases(String name, int cases, long seed) {

  public static RandomCases of(String name, int casesByDefault) {
    long fresh = new SplittableRandom().nextInt(1_000_000_000);
    RandomCases replay =
        new RandomCases(
            name,
            Integer.getInteger(name + ".cases", casesByDefault),
            Long.getLong(name + ".seed", fresh));
    System.out.println(name + ": " + replay.cases + " cases from " + replay.command(replay.seed));
    return replay;
  }

  /** Returns the command-line option that repeats the case with this seed. */
  public String command(long ofSeed) {
    return "-D" + name + ".seed=" + ofSeed;
  }
}
