package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.List;
import java.util.Locale;

/**
 * Describes why a run has failed, for users who don't know the protocol: the call with its arguments, the states before and
 * after it, the exception, and the previous calls.
 */
final class FailureReport {
  private static final int FRAMES_MAX = 8;
  private static final int SUMMARY_LENGTH_MAX = 200;

  /** The beginnings of the names of classes that call the code under test. */
  private static final List<String> CALLERS =
      List.of(
          "java.lang.reflect.",
          "jdk.internal.reflect.",
          "io.balsa.raft.session.",
          "io.balsa.raft.spi.",
          "io.balsa.raft.testkit.simulator.Observed",
          "io.balsa.raft.testkit.simulator.EntryResult",
          "io.balsa.raft.testkit.simulator.Machines",
          "io.balsa.raft.testkit.simulator.ObservedMachine",
          "io.balsa.raft.testkit.simulator.StateStorage",
          "io.balsa.raft.testkit.simulator.SessionCheck",
          "io.balsa.raft.testkit.simulator.SessionClient",
          "io.balsa.raft.testkit.simulator.SimClient",
          "io.balsa.raft.testkit.simulator.SimNode",
          "io.balsa.raft.testkit.simulator.Simulat");

  private final Machines<?> machines;
  private final List<Entry> log;
  private final StringBuilder text = new StringBuilder();

  /** @param log the committed entries, from index 1 on */
  private FailureReport(Machines<?> machines, List<Entry> log) {
    this.machines = machines;
    this.log = log;
  }

  /** Returns a summary in the first line, followed by indented details. */
  static String of(Throwable failure, Machines<?> machines, List<Entry> log) {
    if (failure instanceof PropertyViolation) {
      return String.valueOf(failure.getMessage());
    }
    FailureReport report = new FailureReport(machines, log);
    if (failure instanceof ApplicationFailure application) {
      report.add(application);
    } else {
      report.text.append(summary(failure));
      report.addException(failure);
    }
    return report.text.toString();
  }

  /** Returns a line of details. */
  static String line(String name, String value) {
    return String.format(Locale.ROOT, "%n  %-16s %s", name, value);
  }

  private void add(ApplicationFailure application) {
    Throwable failure = withoutWrapper(application.failure());
    text.append(application.getMessage()).append(": ").append(summary(failure));
    RecentCommands commands;
    try {
      commands = new RecentCommands(machines);
    } catch (RuntimeException | AssertionError e) {
      addException(failure); // not even an empty state machine works
      return;
    }
    long failedAt = application.position().map(at -> at.entry().index()).orElse(log.size() + 1L);
    log.subList(0, Math.toIntExact(failedAt - 1)).forEach(commands::add);
    application.position().ifPresent(at -> addPosition(at, commands));
    addException(failure);
    commands.describe().ifPresent(text::append);
  }

  /**
   * Removes the exception in which the session layer wraps a failure. It adds only the position of the entry, which the report
   * shows anyway.
   */
  private static Throwable withoutWrapper(Throwable failure) {
    Throwable cause = failure.getCause();
    StackTraceElement[] frames = failure.getStackTrace();
    boolean isWrapper =
        frames.length > 0 && frames[0].getClassName().startsWith("io.balsa.raft.session.");
    return cause != null && isWrapper ? cause : failure;
  }

  /** Returns the exception in one line. The messages of assertion libraries have several lines. */
  private static String summary(Throwable failure) {
    return shorten(failure.toString(), SUMMARY_LENGTH_MAX);
  }

  /** Returns the beginning of a text in one line. */
  static String shorten(String text, int lengthMax) {
    String line = text.replaceAll("\\s+", " ");
    return line.length() <= lengthMax ? line : line.substring(0, lengthMax) + "…";
  }

  private void addPosition(ApplicationFailure.Position at, RecentCommands previous) {
    Entry entry = at.entry();
    text.append(line("command " + entry.id(), describe(entry, at.state())));
    List<Long> ended = previous.sessionsEndedBy(entry);
    if (!ended.isEmpty()) {
      text.append(line("ended sessions", ended.toString()));
    }
    try {
      List<String> states = StateText.ofSteps(previous.replica(), at.state());
      text.append(line("state before", states.get(0))).append(line("state after", states.get(1)));
    } catch (RuntimeException | AssertionError e) {
      text.append(line("state", "unknown, because a second replica fails earlier: " + summary(e)));
    }
  }

  /** Describes an entry of the log. */
  static String describe(Entry entry, StateMachine<?> stateMachine) {
    return entry.kind() == Entry.Kind.COMMAND
        ? stateMachine.describeCommand(entry.payload())
        : "none; this entry belongs to the protocol";
  }

  private void addException(Throwable failure) {
    text.append(line("exception", failure.toString().strip().replace("\n", "\n    ")));
    String previous = "";
    int shown = 0;
    for (StackTraceElement frame : failure.getStackTrace()) {
      if (shown == FRAMES_MAX || CALLERS.stream().anyMatch(frame.getClassName()::startsWith)) {
        break;
      }
      String method = frame.getClassName() + "." + frame.getMethodName();
      if (!method.equals(previous)) { // omits recursions, and the bridge methods of generic types
        text.append(line("", "at " + frame));
        shown++;
      }
      previous = method;
    }
    if (failure.getCause() != null) {
      text.append(line("caused by", summary(failure.getCause())));
    }
  }
}
