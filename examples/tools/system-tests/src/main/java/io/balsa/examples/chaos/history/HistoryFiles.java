package io.balsa.examples.chaos.history;

import io.balsa.raft.testkit.checker.Event;
import io.balsa.raft.testkit.checker.HistoryFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Converts recorded operations to the linearizability checker's format and writes them. Stateless. */
public final class HistoryFiles {
  private HistoryFiles() {}

  /** Writes {@code NAME.edn} and {@code NAME.jsonl} with one event per line. */
  public static void write(Path dir, String name, List<Operation> operations) throws IOException {
    List<Event> events = events(operations, false);
    HistoryFile.write(dir.resolve(name + ".edn"), events);
    HistoryFile.write(dir.resolve(name + ".jsonl"), events);
  }

  /**
   * Returns the invocations and completions in their recorded order. For a prefix of a longer history, omits the
   * completions after the last invocation, because they may depend on operations outside the prefix.
   */
  public static List<Event> events(List<Operation> operations, boolean isPrefix) {
    Map<Long, Event> byOrder = new TreeMap<>();
    long lastOrder = isPrefix ? operations.get(operations.size() - 1).order() : Long.MAX_VALUE;
    for (Operation operation : operations) {
      byOrder.put(operation.order(), invocation(operation));
      operation
          .completion()
          .filter(end -> end.order() < lastOrder)
          .ifPresent(end -> byOrder.put(end.order(), completion(operation, end)));
    }
    return List.copyOf(byOrder.values());
  }

  static Event invocation(Operation operation) {
    return Event.invoke(operation.process(), operation.f(), operation.value())
        .at(operation.nanos());
  }

  static Event completion(Operation operation, Completion end) {
    Object value = end.value();
    Event event =
        switch (end.type()) {
          case OK -> Event.ok(operation.process(), operation.f(), value);
          case FAIL -> Event.fail(operation.process(), operation.f(), value);
          case INFO -> Event.info(operation.process(), operation.f(), value);
        };
    Event timed = event.at(end.nanos());
    return end.error().isEmpty() ? timed : timed.because(end.error());
  }
}
