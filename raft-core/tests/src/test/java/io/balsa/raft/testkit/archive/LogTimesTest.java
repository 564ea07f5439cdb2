package io.balsa.raft.testkit.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LogTimesTest {
  private static final long MINUTE = 60_000;

  /** All times are minutes. The result names the times of the points on both sides, and "?" if they aren't neighbors. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "right clocks, 10 20 30, 25, 20 30",
    "before the log, 10 20 30, 5, - 10",
    "after the log, 10 20 30, 35, 30 -",
    "after a year ahead, 10 525000 20 30, 25, 20 30",
    "during a year ahead, 10 525000 20 30, 15, 10 20 ?",
    "a time that the wrong clock has shown, 10 60 12 30 50 70 90, 65, 50 70",
    "before a clock behind, 500 510 1 520 530, 505, 500 510",
    "during a clock behind, 500 510 1 520 530, 515, 510 520 ?",
    "a clock that is still behind, 500 510 1 2, 505, - - ?",
    "either clock may be wrong, 10 100 110 70 200 210, 105, 10 200 ?",
    "a clock that drifted ahead, 10 20 30 40 50 25 35 45 55 65, 33, 20 55 ?"
  })
  void locates(String name, String log, long time, String expected) {
    long[] times = Stream.of(log.split(" ", -1)).mapToLong(Long::parseLong).toArray();
    List<LogPoint> points =
        IntStream.range(0, times.length)
            .mapToObj(i -> new LogPoint(i + 1, times[i] * MINUTE))
            .toList();
    LogTimes.Span span = LogTimes.locate(points, time * MINUTE, 1000 * MINUTE);
    assertThat(
            minutes(span.before()) + " " + minutes(span.after()) + (span.isResolved() ? "" : " ?"))
        .isEqualTo(expected);
  }

  private static String minutes(Optional<LogPoint> point) {
    return point.map(found -> Long.toString(found.timeMillis() / MINUTE)).orElse("-");
  }
}
