package io.balsa.raft.server.client;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.OrderedProposer;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionEvent;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The commands and sessions of a client in one group. {@code RaftGroup} documents their behavior. Thread-safe. */
public final class Commands {
  private static final Logger log = LoggerFactory.getLogger(Commands.class);

  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final ClusterClient client;
  private final CommandChannel channel;
  private final OrderedProposer<Bytes> proposer;

  private final String group;

  Commands(ClusterClient client, String group, Route route) {
    this.client = client;
    this.channel = new CommandChannel(client, group, route);
    this.proposer = new OrderedProposer<>(channel, SessionLimits.DEFAULT, client.timer);
    this.group = group;
  }

  public <T> CompletableFuture<T> propose(
      Bytes command, Duration timeout, Function<Bytes, T> decoder) {
    CompletableFuture<T> result =
        client.calls.admit(Calls.memoryOf(group, command.size()), this::failure);
    if (!result.isDone()) {
      proposer.propose(command, timeout, decoder, result);
    }
    return result;
  }

  public void onSessionEvent(Consumer<SessionEvent> listener) {
    proposer.onEvent(listener);
  }

  public void onSessionEnded(Runnable task) {
    RaftRuntime.Lane lane = client.runtime().lane("balsa-session-listener");
    AtomicBoolean isDue = new AtomicBoolean();
    proposer.onEvent(event -> {
      if (event == SessionEvent.ENDED && !isDue.getAndSet(true)) {
        lane.execute(() -> runWhileDue(task, isDue));
      }
    });
  }

  /**
   * Runs a task of {@code onSessionEnded}, and repeats it each second while it fails. One successful run covers all sessions that
   * have ended before it began.
   */
  private void runWhileDue(Runnable task, AtomicBoolean isDue) {
    while (!closed.isDone() && isDue.getAndSet(false)) {
      try {
        task.run();
      } catch (RuntimeException e) {
        isDue.set(true);
        var _ = Thread.interrupted(); // The flag would skip the pause.
        if (!closed.isDone()) {
          log.warn("a task of onSessionEnded has failed; repeating it in a second", e);
        }
        client.runtime().awaitQuietly(closed, Duration.ofSeconds(1));
      }
    }
  }

  public CompletableFuture<RaftSession<Bytes>> openSession() {
    return client.calls.start(
        0,
        ChronoUnit.DECADES.getDuration(),
        client.completions,
        this::failure,
        call -> open(call.result));
  }

  private void open(CompletableFuture<RaftSession<Bytes>> result) {
    var opening = OrderedProposer.openSession(channel, SessionLimits.DEFAULT, client.timer);
    var _ = result.whenComplete((opened, failure) -> opening.cancel(false));
    var _ =
        opening.whenComplete((opened, failure) -> {
          if (failure != null) {
            result.completeExceptionally(failure);
            return;
          }
          client.own(opened);
          if (!result.complete(opened)) {
            opened.abandon();
          }
        });
  }

  private Throwable failure(SessionException.Reason reason) {
    return channel.explain(new SessionException(reason, false));
  }

  CompletableFuture<Void> close() {
    closed.complete(null);
    return proposer.close();
  }
}
