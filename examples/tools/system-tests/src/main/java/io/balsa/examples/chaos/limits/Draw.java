package io.balsa.examples.chaos.limits;

import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Chooses the random sizes and options of one load or fault, and records them for the output. Only {@link #toString} is
 * thread-safe.
 */
final class Draw {
  private final String kind;
  private final SplittableRandom random;
  private final List<String> drawn = new CopyOnWriteArrayList<>();

  Draw(String kind, SplittableRandom random) {
    this.kind = kind;
    this.random = random;
  }

  /**
   * Returns a number from 1 to {@code max}, log-uniformly. For one draw in three, the minimum is {@code max / 4} instead, because
   * a run has too few draws to reach the store's limits otherwise.
   */
  int size(String name, int max) {
    double min = random.nextInt(3) == 0 ? Math.max(1, max / 4) : 1;
    int size = (int) (min * Math.pow((Math.max(1, max) + 1) / min, random.nextDouble()));
    drawn.add(name + "=" + size);
    return size;
  }

  /**
   * Like {@link #size(String, int)}, but lowers the maximum so that the result times {@code otherFactors} doesn't exceed {@code
   * total}.
   */
  int size(String name, int max, long total, long otherFactors) {
    return size(name, (int) Math.min(max, total / otherFactors));
  }

  /** Returns true half of the time. */
  boolean flag(String name) {
    boolean isSet = random.nextBoolean();
    if (isSet) {
      drawn.add(name);
    }
    return isSet;
  }

  <T extends Enum<T>> T oneOf(String name, T[] choices) {
    T choice = choices[random.nextInt(choices.length)];
    drawn.add(name + "=" + label(choice));
    return choice;
  }

  /** Returns the name of a constant for the command line and the output. */
  static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  @Override
  public String toString() {
    return kind + drawn;
  }
}
