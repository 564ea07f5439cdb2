package io.balsa.raft.objects;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Proxies.Encoded;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionEvent;
import io.balsa.raft.session.SessionException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** One session of a worker. Its calls wait until their outcome is known, and fail once the worker has ended it. Thread-safe. */
final class WorkerSession {
  private final RaftGroup group;
  private final CompletableFuture<RaftSession<Bytes>> opening;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final AtomicLong commands = new AtomicLong();
  private volatile boolean isEnding;

  WorkerSession(RaftGroup group) {
    this.group = group;
    this.opening = group.openSession();
  }

  /** Runs a task once the session is open, or can't be opened. */
  void whenOpened(Runnable task) {
    var _ = opening.whenComplete((open, failure) -> task.run());
  }

  /** Runs a task when the session has expired, or is suspended and may expire at any moment. */
  void whenLost(Runnable task) {
    var _ =
        opening.thenAccept(open ->
            open.onEvent(event -> {
              if (event != SessionEvent.RESUMED) {
                task.run();
              }
            }));
  }

  CompletableFuture<Object> propose(Encoded call) {
    return opening
        .join()
        .propose(
            call.bytes(),
            encoded -> {
              Object result = call.operation().receive(encoded);
              commands.incrementAndGet();
              return result;
            });
  }

  /** Returns the number of commands that have succeeded. */
  long commands() {
    return commands.get();
  }

  CompletableFuture<Bytes> query(Encoded call) {
    CompletableFuture<Bytes> answer =
        group.query(ReadMode.LINEARIZABLE, call.bytes(), ReplicatedObject.NO_TIMEOUT);
    var _ =
        CompletableFuture.anyOf(answer, ended)
            .thenRun(() -> {
              if (!answer.isDone()) {
                answer.completeExceptionally(
                    new SessionException(SessionException.Reason.CLOSED, false));
              }
            });
    return answer;
  }

  /** Returns whether {@link #end} has been called, which explains the failure of a call. */
  boolean isEnding() {
    return isEnding;
  }

  /** Ends the session. Doesn't block; idempotent. */
  void end() {
    isEnding = true;
    opening.cancel(false);
    var _ = opening.thenCompose(RaftSession::close);
    ended.complete(null);
  }
}
