package io.balsa.kv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.WatchResponse;
import org.junit.jupiter.api.Test;

final class WatchPositionTest {
  @Test
  void resumedWatchEndsRevisionWhoseEventsWereAllDelivered() {
    WatchResponse.Builder response = WatchResponse.newBuilder();
    response.getHeaderBuilder().setRevision(9);
    response.addEventsBuilder().getKvBuilder().setModRevision(5);
    WatchPosition position = new WatchPosition(5);
    assertThat(position.advance(response.setFragment(true).build())).isPresent();
    assertThat(position.restart()).isEqualTo(5);

    WatchResponse.Builder end = WatchResponse.newBuilder();
    end.getHeaderBuilder().setRevision(5);
    assertThat(position.advance(response.setFragment(false).build())).contains(end.build());
  }
}
