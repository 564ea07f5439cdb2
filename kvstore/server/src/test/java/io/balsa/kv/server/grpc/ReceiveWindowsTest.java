package io.balsa.kv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.server.port.ClientLimits;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ReceiveWindowsTest {
  private static final int MIB = 1 << 20;
  private static final int FRAME_BYTES = 16 << 10;

  private long seconds;
  private final ReceiveWindows windows =
      new ReceiveWindows(8 * MIB, () -> TimeUnit.SECONDS.toNanos(seconds));

  private final class Sender {
    private final ReceiveWindows.Window window = windows.open();
    private int size = ClientLimits.FLOW_CONTROL_WINDOW_BYTES;

    int windowAfter(int bytes) {
      for (int sent = 0; sent < bytes; sent += FRAME_BYTES) {
        size += window.onData(FRAME_BYTES);
      }
      return size;
    }
  }

  @Test
  void windowFollowsRecentTrafficUpToTheBudget() {
    Sender sender = new Sender();
    assertThat(sender.windowAfter(MIB)).isEqualTo(4 * MIB);
    assertThat(sender.windowAfter(9 * MIB)).isEqualTo(8 * MIB);
    seconds++;
    assertThat(sender.windowAfter(2 * FRAME_BYTES)).isEqualTo(8 * MIB);
    seconds++;
    assertThat(sender.windowAfter(2 * FRAME_BYTES)).isEqualTo(128 << 10);
  }

  @Test
  void onlyRecentSendersShareTheBudget() {
    Sender sender = new Sender();
    assertThat(sender.windowAfter(2 * MIB)).isEqualTo(8 * MIB);
    assertThat(new Sender().windowAfter(2 * MIB)).isEqualTo(4 * MIB);
    for (int i = 0; i < 1000; i++) {
      new Sender().windowAfter(MIB);
    }
    assertThat(sender.windowAfter(MIB)).isEqualTo(128 << 10);
    seconds += 2;
    assertThat(sender.windowAfter(2 * MIB)).isEqualTo(8 * MIB);
  }
}
