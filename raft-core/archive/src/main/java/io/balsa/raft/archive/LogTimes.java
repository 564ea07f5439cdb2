package io.balsa.raft.archive;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.Internal;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Finds a time in a log whose leaders may have had wrong clocks (decision 78). A clock that was wrong for a while leaves a step
 * back, and a jump ahead of at least the same size. The side on which this jump lies shows which entries have wrong times.
 * Stateless.
 */
@Internal
public final class LogTimes {
  private LogTimes() {}

  /**
   * The two points of a log between which a given time lies.
   *
   * @param before the last point that is certainly not later than the time
   * @param after the first point that is certainly later
   * @param isResolved whether these points are neighbors. Otherwise, the times between them are unreliable
   */
  public record Span(Optional<LogPoint> before, Optional<LogPoint> after, boolean isResolved) {}

  /**
   * Finds the two points of the log between which a time lies, ignoring timestamps from wrong clocks.
   *
   * @param points some entries or revisions, in the order of the log
   * @param nowMillis the time of the latest clock, which no correct point exceeds
   */
  public static Span locate(List<LogPoint> points, long timeMillis, long nowMillis) {
    List<LogPoint> trusted = trusted(points, nowMillis);
    int early = 0;
    while (early < trusted.size() && trusted.get(early).timeMillis() <= timeMillis) {
      early++;
    }
    int late = trusted.size();
    while (late > 0 && trusted.get(late - 1).timeMillis() > timeMillis) {
      late--;
    }
    Optional<LogPoint> before = early == 0 ? Optional.empty() : Optional.of(trusted.get(early - 1));
    Optional<LogPoint> after = trusted.stream().skip(late).findFirst();
    long from = before.map(LogPoint::index).orElse(-1L);
    long to = after.map(LogPoint::index).orElse(Long.MAX_VALUE);
    boolean areNeighbors =
        points.stream().noneMatch(point -> from < point.index() && point.index() < to);
    // If no trusted point follows, the time counts as after the end of the log only if no point has
    // a higher timestamp than the last trusted one. Otherwise, the clock may still be behind.
    long endMillis = before.map(LogPoint::timeMillis).orElse(0L);
    boolean isBehind =
        after.isEmpty() && points.stream().anyMatch(point -> point.timeMillis() > endMillis);
    return new Span(before, after, areNeighbors && !isBehind);
  }

  /**
   * Returns the points with reliable times. Omits points in the future, and those from a wrong clock next to a backward step in
   * time.
   */
  static List<LogPoint> trusted(List<LogPoint> all, long nowMillis) {
    List<LogPoint> points =
        all.stream().filter(point -> point.timeMillis() - Entry.SKEW_MILLIS <= nowMillis).toList();
    long[] times = points.stream().mapToLong(LogPoint::timeMillis).toArray();
    BitSet doubtful = new BitSet();
    for (int i = 1; i < times.length; i++) {
      if (times[i] < times[i - 1]) {
        markStepBack(times, i, doubtful);
      }
    }
    return IntStream.range(0, times.length)
        .filter(i -> !doubtful.get(i))
        .mapToObj(points::get)
        .toList();
  }

  /**
   * Handles a backward step in time at the position {@code step}. Among the times that overlap on both sides of it, marks those
   * from the wrong clock as doubtful, or all if it is unclear which clock was wrong.
   */
  private static void markStepBack(long[] times, int step, BitSet doubtful) {
    long size = times[step - 1] - times[step];
    int from = step - 1;
    while (from > 0 && times[from - 1] > times[step]) {
      from--;
    }
    int to = step + 1;
    while (to < times.length && times[to] < times[step - 1]) {
      to++;
    }
    boolean wasAhead = hasJump(times, from, step - 1, size);
    boolean wasBehind = hasJump(times, step + 1, to, size);
    doubtful.set(wasBehind && !wasAhead ? step : from, wasAhead && !wasBehind ? step : to);
  }

  private static boolean hasJump(long[] times, int first, int last, long size) {
    return IntStream.rangeClosed(Math.max(1, first), Math.min(last, times.length - 1))
        .anyMatch(i -> times[i] - times[i - 1] >= size);
  }
}
