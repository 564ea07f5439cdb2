package io.balsa.test;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Holds back what any thread writes to the standard streams, such as the logs of members, and prints it if the running test fails.
 * JUnit finds this class as a service. It is active if the property {@code balsa.test.quiet} is true. Thread-safe.
 */
public final class FailedTestOutput implements TestExecutionListener {
  private static final int BYTES_MAX = 256 << 10;

  // The output that is held back. It is static, because a logger may keep a stream for longer than
  // one run of JUnit lasts.
  private static final OutputTail TAIL = new OutputTail(BYTES_MAX);
  private static final PrintStream HELD = new PrintStream(TAIL, true, StandardCharsets.UTF_8);
  private static volatile PrintStream console = System.out;

  private final AtomicInteger runningTests = new AtomicInteger();

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (Boolean.getBoolean("balsa.test.quiet") && !HELD.equals(System.out)) {
      console = System.out;
      System.setOut(HELD);
      System.setErr(HELD);
    }
  }

  @Override
  public void executionStarted(TestIdentifier started) {
    if (started.isTest()) {
      runningTests.incrementAndGet();
    }
  }

  @Override
  public void executionFinished(TestIdentifier finished, TestExecutionResult result) {
    int others = finished.isTest() ? runningTests.decrementAndGet() : runningTests.get();
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      String output = TAIL.take();
      if (!output.isEmpty()) {
        console.printf("Output of the failed test %s:%n%s%n", name(finished), output);
      }
    } else if (others == 0) {
      TAIL.clear();
    }
  }

  private static String name(TestIdentifier test) {
    return test.getUniqueIdObject().getSegments().stream()
        .skip(1) // The engine
        .map(UniqueId.Segment::getValue)
        .collect(Collectors.joining(" "));
  }
}
