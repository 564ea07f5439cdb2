package io.balsa.examples.chaos.watch;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A watch that continues despite faults. If a session ends or receives nothing for too long, the watch continues on
 * another member, after the last received revision. Runs its own thread until closed.
 */
public final class ResumingWatch implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(200);

  /** The minimum pause between two sessions. */
  public static final Duration PAUSE_MIN = PAUSE;

  private final WatchRange range;
  private final Supplier<MemberCalls> nextMember;
  private final LongSupplier clock;
  private final Duration silenceMax;
  private final Duration pauseMax;
  private final List<WatchSession> sessions = new ArrayList<>();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final long startRevision;

  /** The most recent session of this watch; null before the first. */
  private volatile @Nullable WatchSession latest;

  /**
   * @param silenceMax the maximum time without a response; must be much longer than the interval of progress messages
   * @param pauseMax the maximum pause between two sessions; a compaction may remove history during the pause
   */
  public ResumingWatch(
      WatchRange range,
      long startRevision,
      Supplier<MemberCalls> nextMember,
      LongSupplier clock,
      Duration silenceMax,
      Duration pauseMax) {
    this.range = range;
    this.startRevision = startRevision;
    this.nextMember = nextMember;
    this.clock = clock;
    this.silenceMax = silenceMax;
    this.pauseMax = pauseMax;
    Thread thread = new Thread(this::run, "watching");
    thread.setDaemon(true);
    thread.start();
  }

  public WatchRange range() {
    return range;
  }

  /** Returns the first revision that hasn't been received completely. */
  public long next() {
    WatchSession current = latest;
    return current == null ? startRevision : current.next();
  }

  public synchronized List<WatchSession> sessions() {
    return List.copyOf(sessions);
  }

  @Override
  public void close() {
    closed.countDown();
  }

  private void run() {
    while (closed.getCount() > 0) {
      watchOnce();
      long pauseMillis =
          ThreadLocalRandom.current().nextLong(PAUSE.toMillis(), pauseMax.toMillis() + 1);
      Await.opens(closed, Duration.ofMillis(pauseMillis));
    }
  }

  private void watchOnce() {
    MemberCalls member = nextMember.get();
    WatchSession session = new WatchSession(member.member().name(), range, next());
    synchronized (this) {
      sessions.add(session);
    }
    latest = session;
    // End some watches without a fault, to test resuming in fault-free phases too.
    long endNanos =
        clock.getAsLong() + TimeUnit.SECONDS.toNanos(ThreadLocalRandom.current().nextInt(3, 25));
    try (WatchCall call = WatchCall.open(member, session, clock)) {
      while (!call.awaitEnd(PAUSE)) {
        long now = clock.getAsLong();
        boolean isSilent = now - call.lastResponseNanos() > silenceMax.toNanos();
        if (closed.getCount() == 0 || isSilent || now > endNanos) {
          return;
        }
      }
    }
  }
}
