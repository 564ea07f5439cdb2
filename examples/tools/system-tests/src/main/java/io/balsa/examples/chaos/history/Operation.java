package io.balsa.examples.chaos.history;

import io.balsa.raft.testkit.checker.HistoryFile;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One operation of a client. Thread-safe. Completed at most once. */
public final class Operation {
  private final int process;
  private final String f;
  private final @Nullable Object value;
  private final Object request;
  private final long order;
  private final long nanos;
  private volatile @Nullable Completion completion;

  Operation(int process, String f, @Nullable Object value, Object request, long order, long nanos) {
    this.process = process;
    this.f = f;
    this.value = value;
    this.request = request;
    this.order = order;
    this.nanos = nanos;
  }

  /** Returns the client's process number, which changes after an operation with an unknown outcome. */
  public int process() {
    return process;
  }

  public String f() {
    return f;
  }

  /** Returns the value for the history file. */
  public @Nullable Object value() {
    return value;
  }

  /** Returns the request for the checkers. */
  public Object request() {
    return request;
  }

  /** Returns the invocation's position among all invocations and completions. */
  public long order() {
    return order;
  }

  /** Returns the invocation time on the run's clock. */
  public long nanos() {
    return nanos;
  }

  public Optional<Completion> completion() {
    return Optional.ofNullable(completion);
  }

  public boolean is(Completion.Type type) {
    Completion end = completion;
    return end == null ? type == Completion.Type.INFO : end.type() == type;
  }

  void complete(Completion end) {
    completion = end;
  }

  @Override
  public String toString() {
    String invocation = HistoryFile.EDN.line(HistoryFiles.invocation(this));
    return completion()
        .map(end -> invocation + " => " + HistoryFile.EDN.line(HistoryFiles.completion(this, end)))
        .orElse(invocation);
  }
}
