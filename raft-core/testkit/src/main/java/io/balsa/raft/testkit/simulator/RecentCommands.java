package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.spi.StateMachine;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The last commands of a log that have reached the application, with the results that a replica without any fault returns, and
 * the sessions that have ended meanwhile.
 */
final class RecentCommands {
  private static final int LINES_MAX = 8;
  private static final int RESULT_LENGTH_MAX = 100;

  private final StateMachine<?> replica;

  /** Present if the replica has failed. Later commands have no results. */
  private Optional<ApplicationFailure> failure = Optional.empty();

  /** Present if clients use sessions. */
  private final Optional<SessionHistory> sessions;

  /** The lines for the failure report. They are computed lazily, because most are never needed. */
  private final Deque<Supplier<String>> lines = new ArrayDeque<>();

  RecentCommands(Machines<?> machines) {
    this.replica = machines.create();
    this.sessions =
        machines.workload() instanceof SimSessionWorkload
            ? Optional.of(new SessionHistory())
            : Optional.empty();
  }

  /** Adds the next entry of the log. */
  void add(Entry entry) {
    Optional<Object> result = apply(entry);
    for (long session : sessionsEndedBy(entry)) {
      lines.add(() -> line(entry, "session " + session + " has ended"));
    }
    if (sessions.map(SessionHistory::isCall).orElse(entry.kind() == Entry.Kind.COMMAND)) {
      lines.add(
          () -> line(entry, replica.describeCommand(entry.payload()) + describe(entry, result)));
    }
    while (lines.size() > LINES_MAX) {
      lines.remove();
    }
  }

  private Optional<Object> apply(Entry entry) {
    if (failure.isEmpty()) {
      try {
        return Optional.of(EntryResult.apply(replica, entry));
      } catch (ApplicationFailure e) {
        failure = Optional.of(e);
      }
    }
    return Optional.empty();
  }

  private String describe(Entry entry, Optional<Object> result) {
    String text = result.map(r -> EntryResult.describe(replica, entry.payload(), r)).orElse("");
    return text.isEmpty() ? "" : " → " + FailureReport.shorten(text, RESULT_LENGTH_MAX);
  }

  /**
   * Returns the replica, which has applied all added entries.
   *
   * @throws ApplicationFailure if the replica has failed
   */
  StateMachine<?> replica() {
    if (failure.isPresent()) {
      throw failure.get();
    }
    return replica;
  }

  /** Returns the sessions that the next entry ends, without describing it. */
  List<Long> sessionsEndedBy(Entry entry) {
    sessions.ifPresent(history -> history.apply(entry));
    return sessions.map(SessionHistory::ended).orElse(List.of());
  }

  private static String line(Entry entry, String text) {
    return FailureReport.line("  " + entry.id(), text);
  }

  /** Returns the lines for a failure report, or empty if there was no command. */
  Optional<String> describe() {
    StringBuilder text = new StringBuilder(String.format(Locale.ROOT, "%n  last commands"));
    lines.forEach(line -> text.append(line.get()));
    return lines.isEmpty() ? Optional.empty() : Optional.of(text.toString());
  }
}
