package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(30)
final class StallDetectorTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(StallDetector.class);
  private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();
  private final Activity activity = new Activity();

  @BeforeEach
  void listen() {
    warnings.start();
    logger.addAppender(warnings);
    activity.begin();
  }

  @AfterEach
  void stopListening() {
    logger.detachAppender(warnings);
  }

  /** The warning for a running thread comes late, because it may only lack CPU time, or apply many entries after a restart. */
  @Test
  void runningThreadIsReportedOnlyAfterFiveSeconds() {
    StallDetector detector = detectorOf(Thread.currentThread());
    check(detector, 20);
    assertThat(warnings.list).isEmpty();
    check(detector, 20);
    assertThat(warnings.list).singleElement().asString().contains("5000 ms");
  }

  @Test
  void waitingThreadIsReportedOnceWithinASecond() throws InterruptedException {
    CountDownLatch end = new CountDownLatch(1);
    Thread waiting =
        new Thread(() -> {
          try {
            end.await();
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
        });
    waiting.start();
    while (waiting.getState() != Thread.State.WAITING) {
      Thread.onSpinWait();
    }
    StallDetector detector = detectorOf(waiting);
    check(detector, 4);
    assertThat(warnings.list).singleElement().asString().contains("750 ms");
    check(detector, 40);
    assertThat(warnings.list).hasSize(1);
    activity.nextStep();
    check(detector, 4);
    assertThat(warnings.list).hasSize(2);
    end.countDown();
    waiting.join();
  }

  /** A thread that lacks CPU time is sometimes found while it waits for a short time. */
  @Test
  void shortWaitsOfARunningThreadAreNotReported() {
    Thread waiting = new Thread(() -> {}); // hasn't started, so it isn't runnable
    Iterator<Thread> found =
        Stream.generate(() -> List.of(Thread.currentThread(), waiting))
            .flatMap(List::stream)
            .iterator();
    check(detectorOf(found::next), 20);
    assertThat(warnings.list).isEmpty();
  }

  @Test
  void delayedChecksDoNotCount() {
    StallDetector detector = detectorOf(new Thread(() -> {}));
    IntStream.range(0, 100).forEach(i -> detector.check(600));
    assertThat(warnings.list).isEmpty();
  }

  /** A warning would be misleading, because its stack trace would show what the thread does after the task. */
  @Test
  void taskThatEndsDuringTheCheckIsNotReported() {
    Thread waiting =
        new Thread(() -> {}) {
          @Override
          public StackTraceElement[] getStackTrace() {
            activity.end();
            return super.getStackTrace();
          }
        };
    check(detectorOf(waiting), 4);
    assertThat(warnings.list).isEmpty();
  }

  private StallDetector detectorOf(Thread thread) {
    return detectorOf(() -> thread);
  }

  private StallDetector detectorOf(Supplier<Thread> thread) {
    List<StallDetector.Worker> workers = List.of(new StallDetector.Worker(activity, thread::get));
    return new StallDetector("n1", () -> workers);
  }

  private static void check(StallDetector detector, int times) {
    IntStream.range(0, times).forEach(i -> detector.check(250));
  }
}
