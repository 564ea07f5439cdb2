package io.balsa.raft.server.host;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.spi.SelectiveWakeUp;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The queries that wait for a change of one state machine. Thread-safe; queries run on the apply thread. */
final class LongPolls {

  private final StateMachine<Bytes> machine;
  private final RaftRuntime.Lane timers;
  private final Map<Bytes, Set<Poll>> polls = new LinkedHashMap<>();

  private record Poll(Bytes known, CompletableFuture<Bytes> answer) {}

  LongPolls(StateMachine<Bytes> machine, RaftRuntime.Lane timers) {
    this.machine = machine;
    this.timers = timers;
  }

  /** Called on the apply thread, so that no change comes between the first result and the registration. */
  CompletableFuture<Bytes> answer(Request request) {
    Bytes query = request.body();
    Bytes result = machine.query(query);
    if (request.patience().toNanos() <= 0 || !result.equals(request.known())) {
      return CompletableFuture.completedFuture(result);
    }
    Poll poll = new Poll(result, new CompletableFuture<>());
    synchronized (this) {
      polls.computeIfAbsent(query, key -> new LinkedHashSet<>()).add(poll);
    }
    Duration patience = Collections.min(List.of(request.patience(), Request.PATIENCE_MAX));
    RaftRuntime.Timer timer = timers.schedule(patience, () -> poll.answer().complete(result));
    return poll.answer()
        .whenComplete(
            (answer, failure) -> {
              timer.cancel();
              remove(query, poll);
            });
  }

  private synchronized void remove(Bytes query, Poll poll) {
    polls.computeIfPresent(query, (key, same) -> same.remove(poll) && same.isEmpty() ? null : same);
  }

  /** Repeats the queries whose results may have changed. Called on the apply thread. */
  void onChange() {
    Collection<Bytes> queries =
        machine instanceof SelectiveWakeUp selective ? selective.takeChangedQueries() : queries();
    for (Bytes query : queries) {
      List<Poll> waiting = waitingFor(query);
      try {
        Bytes result = waiting.isEmpty() ? Bytes.EMPTY : machine.query(query);
        waiting.stream()
            .filter(poll -> !poll.known().equals(result))
            .forEach(poll -> poll.answer().complete(result));
      } catch (RuntimeException e) {
        waiting.forEach(poll -> poll.answer().completeExceptionally(e));
      }
    }
  }

  /** Lets the callers ask another replica. */
  void close() {
    queries()
        .forEach(
            query ->
                waitingFor(query)
                    .forEach(
                        poll ->
                            poll.answer()
                                .completeExceptionally(
                                    new NodeStoppedException("the replica has stopped"))));
  }

  private synchronized List<Bytes> queries() {
    return List.copyOf(polls.keySet());
  }

  private synchronized List<Poll> waitingFor(Bytes query) {
    return List.copyOf(polls.getOrDefault(query, Set.of()));
  }
}
