package io.balsa.kv.server.grpc;

import static io.balsa.kv.server.port.ClientLimits.FLOW_CONTROL_WINDOW_BYTES;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Sizes the HTTP/2 receive windows of whole connections (decision 91). A window grows with its connection's recent traffic,
 * up to an equal share of a budget. It limits the data on the network and in the kernel's buffer; {@link RequestGate}
 * limits the data that was read. Thread-safe.
 */
final class ReceiveWindows {
  /** The length of the periods in which traffic is counted. The current period and the previous one count as recent. */
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A window is resized each time its connection has received this many bytes, so small calls hardly ever take the lock. */
  private static final int STEP_BYTES = FLOW_CONTROL_WINDOW_BYTES / 4;

  /**
   * The size of a window, as a multiple of the recently received bytes. TCP doubles its rate in a round trip, and Netty refills
   * only a half-empty window.
   */
  private static final int GROWTH = 4;

  private final int budgetBytes;
  private final LongSupplier nanoClock;

  /**
   * Counts the connections that have recently received at least {@link #STEP_BYTES}; they share the budget. Guarded by {@code
   * this}.
   */
  private final RecentCount senders = new RecentCount();

  ReceiveWindows(long budgetBytes, LongSupplier nanoClock) {
    this.budgetBytes = (int) Math.min(budgetBytes, 1 << 30);
    this.nanoClock = nanoClock;
  }

  Window open() {
    return new Window();
  }

  private synchronized int nextSize(RecentCount received, int bytes) {
    long period = Math.floorDiv(nanoClock.getAsLong(), PERIOD_NANOS);
    if (received.add(period, bytes) == bytes) {
      senders.add(period, 1);
    }
    return (int)
        Math.max(
            FLOW_CONTROL_WINDOW_BYTES,
            Math.min(GROWTH * received.peak(), budgetBytes / senders.peak()));
  }

  /** The window of one connection. Confined to its event loop. */
  final class Window {
    private final RecentCount received = new RecentCount();
    private int uncountedBytes;
    private int sizeBytes = FLOW_CONTROL_WINDOW_BYTES;

    /** Counts received data. Returns the change of the window's size, which may be negative. */
    int onData(int bytes) {
      int before = sizeBytes;
      uncountedBytes += bytes;
      if (uncountedBytes >= STEP_BYTES) {
        sizeBytes = nextSize(received, uncountedBytes);
        uncountedBytes = 0;
      }
      return sizeBytes - before;
    }
  }

  /** A counter that keeps one sum for the current time period, and one for the previous period. */
  private static final class RecentCount {
    private long period;
    private long current;
    private long previous;

    /** Returns the new sum of this period. */
    long add(long now, long amount) {
      if (now != period) {
        previous = now == period + 1 ? current : 0;
        current = 0;
        period = now;
      }
      current += amount;
      return current;
    }

    long peak() {
      return Math.max(current, previous);
    }
  }
}
