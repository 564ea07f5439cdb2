package io.balsa.raft.server;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The candidacy of this process; see {@link ReplicatedLocks#elect}. Independent of Raft's leader. Thread-safe. */
public final class LeaderElection implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LeaderElection.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final String name;
  private final LockClient client;
  private final Supplier<LockHold> requests;
  private final Consumer<LockHold> onElected;
  private volatile @Nullable LockHold current;
  private volatile boolean isClosed;

  LeaderElection(
      String name, LockClient client, Supplier<LockHold> requests, Consumer<LockHold> onElected) {
    this.name = name;
    this.client = client;
    this.requests = requests;
    this.onElected = onElected;
  }

  /** Returns whether this process has a leadership that {@link LockHold#isValid is valid}. */
  public boolean isLeader() {
    LockHold hold = current;
    return hold != null && hold.isValid();
  }

  synchronized void campaign() {
    if (isClosed || client.isClosed()) {
      return;
    }
    LockHold hold = requests.get();
    current = hold;
    var unused =
        hold.acquired
            .thenAcceptAsync(onElected, client.clock.callbacks)
            .handle((done, failure) -> failure == null ? 0 : onFailure(hold, failure))
            .thenAcceptBoth(
                hold.released, (pause, done) -> client.clock.after(pause, this::campaign));
  }

  /** Returns the nanoseconds until the next campaign. */
  private long onFailure(LockHold hold, Throwable failure) {
    if (!isClosed && !client.isClosed()) {
      log.warn("the candidate for {} has failed, and campaigns again", name, failure);
    }
    hold.lose();
    return PAUSE.toNanos();
  }

  /** Withdraws the candidate. A leadership is {@link LockHold#lost} on this thread, and then released. Idempotent. */
  @Override
  public void close() {
    LockHold hold;
    synchronized (this) {
      isClosed = true;
      hold = current;
    }
    if (hold != null) {
      hold.lose();
    }
  }
}
