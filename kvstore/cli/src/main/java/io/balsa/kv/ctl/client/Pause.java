package io.balsa.kv.ctl.client;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Lets the user see or interrupt something. Stateless. */
public final class Pause {
  private Pause() {}

  public static void of(Duration duration) throws InterruptedException {
    var unused = new CountDownLatch(1).await(duration.toNanos(), TimeUnit.NANOSECONDS);
  }
}
