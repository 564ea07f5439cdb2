package io.balsa.raft.server.locks;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Campaigns for a leadership, and again after each loss, until it is closed. Thread-safe. */
public final class Candidate {
  private static final Logger log = LoggerFactory.getLogger(Candidate.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final String name;
  private final LockClient client;
  private final Supplier<Hold> requests;
  private final Consumer<Hold> onElected;
  private volatile @Nullable Hold current;
  private volatile boolean isClosed;

  public Candidate(
      String name, LockClient client, Supplier<Hold> requests, Consumer<Hold> onElected) {
    this.name = name;
    this.client = client;
    this.requests = requests;
    this.onElected = onElected;
  }

  public boolean isLeader() {
    Hold hold = current;
    return hold != null && hold.isValid();
  }

  public synchronized void campaign() {
    if (isClosed || client.isClosed()) {
      return;
    }
    Hold hold = requests.get();
    hold.markAsLeadership();
    current = hold;
    var _ =
        hold.acquired
            .thenAcceptAsync(onElected, client.clock.callbacks)
            .handle((done, failure) -> failure == null ? 0 : onFailure(hold, failure))
            .thenAcceptBoth(
                hold.released, (pause, done) -> client.clock.after(pause, this::campaign));
  }

  /** Gives up the leadership after a failure, and returns the nanoseconds until the next campaign. */
  private long onFailure(Hold hold, Throwable failure) {
    if (!isClosed && !client.isClosed()) {
      log.warn("the candidate for {} has failed, and campaigns again", name, failure);
    }
    hold.lose();
    return PAUSE.toNanos();
  }

  public void close() {
    Hold hold;
    synchronized (this) {
      isClosed = true;
      hold = current;
    }
    if (hold != null) {
      hold.lose();
    }
  }
}
