package io.balsa.kv.watch;

import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Reads the history on other threads, because all watchers would wait if the hub's lane read the disk. Thread-safe. */
final class DiskReads {
  private final EventSource source;
  private final Executor threads;
  private final HubInbox inbox;

  DiskReads(EventSource source, Executor threads, HubInbox inbox) {
    this.source = source;
    this.threads = threads;
    this.inbox = inbox;
  }

  /**
   * Starts a read, which must use none of the hub's mutable state.
   *
   * @param onDone runs on the hub's lane, unless the hub has stopped. Its argument returns the batch, or throws the read's exception
   */
  void start(Function<EventSource, HistoryBatch> read, Consumer<Supplier<HistoryBatch>> onDone) {
    threads.execute(() -> {
      Supplier<HistoryBatch> outcome = outcomeOf(read);
      var _ =
          inbox.request(() -> {
            onDone.accept(outcome);
            inbox.wake(); // The live feed has had its turn in this iteration.
          });
    });
  }

  private Supplier<HistoryBatch> outcomeOf(Function<EventSource, HistoryBatch> read) {
    try {
      HistoryBatch batch = read.apply(source);
      return () -> batch;
    } catch (RuntimeException | Error e) {
      return () -> {
        throw e;
      };
    }
  }
}
