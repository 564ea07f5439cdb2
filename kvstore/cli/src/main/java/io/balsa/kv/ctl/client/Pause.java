package io.balsa.kv.ctl.client;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Blocks the current thread for a time, for example so that the user can read a message or press Ctrl-C. Stateless. */
public final class Pause {
  private Pause() {}

  public static void of(Duration duration) throws InterruptedException {
    var _ = new CountDownLatch(1).await(duration.toNanos(), TimeUnit.NANOSECONDS);
  }
}
