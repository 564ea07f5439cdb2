package io.balsa.raft.testkit.storage;

/**
 * The number of cases in a randomized test and the seed of the first case. {@code -Dname.cases} sets the number. {@code -Dsim.first}
 * sets the seed, which is 1 by default, as in all randomized tests of the project.
 *
 * @param name the prefix of the property, such as {@code crash}
 */
public record RandomCases(String name, int cases, long seed) {

  public static RandomCases of(String name, int casesByDefault) {
    RandomCases replay =
        new RandomCases(
            name,
            Integer.getInteger(name + ".cases", casesByDefault),
            Long.getLong("sim.first", 1));
    System.out.println(name + ": " + replay.cases + " cases from " + replay.command(replay.seed));
    return replay;
  }

  /** Returns the command-line option that repeats the case with this seed. */
  public String command(long ofSeed) {
    return "-Dsim.first=" + ofSeed;
  }
}
