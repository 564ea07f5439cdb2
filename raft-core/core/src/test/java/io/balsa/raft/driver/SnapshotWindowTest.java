package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.SnapshotMeta;
import org.junit.jupiter.api.Test;

final class SnapshotWindowTest {
  @Test
  void timeoutRepeatsTheOldestChunksAndAcknowledgementsTheRest() {
    SnapshotWindow window = new SnapshotWindow(1);
    for (int offset = 0; offset < 9; offset++) {
      window.onSent(
          new InstallSnapshotRequest(1, SnapshotMeta.NONE, 1, offset, Bytes.utf8("x"), false, 0, 0),
          0);
    }
    assertThat(window.takeRepeats()).isEmpty();
    window.onTimeout();
    assertThat(window.takeRepeats()).hasSize(SnapshotWindow.CHUNKS_MIN);
    assertThat(window.takeRepeats()).isEmpty();
    assertThat(window.acknowledge(2, 1)).hasSize(2);
    assertThat(window.takeRepeats()).map(InstallSnapshotRequest::offset).containsExactly(6L, 7L);
  }
}
