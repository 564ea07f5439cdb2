package io.balsa.kv.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.StreamPump.Source;
import io.balsa.kv.proto.SnapshotResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OpenSnapshotsTest {
  private long now = 5;
  private long removedBytes;
  private final OpenSnapshots snapshots = new OpenSnapshots(2, () -> now, () -> removedBytes);
  private final List<String> closed = new ArrayList<>();

  private Source<SnapshotResponse> open(String name) {
    return snapshots.open(() ->
        new SnapshotSource(
            new ByteArrayInputStream(new byte[1 << 20]), 1 << 20, "3.7", () -> closed.add(name)));
  }

  private void advance(double minutes) {
    now += (long) (minutes * OpenSnapshots.STALLED_AFTER.toNanos());
  }

  @Test
  void snapshotThatKeepsRemovedHistoryEndsWhenStalledOrUnderPressure() throws IOException {
    Source<SnapshotResponse> stalled = open("stalled");
    advance(2);
    Source<SnapshotResponse> slow = open("slow");
    snapshots.releaseSpace(false);
    assertThat(closed).isEmpty();

    removedBytes += 100 << 20;
    snapshots.releaseSpace(false);
    assertThat(closed).containsExactly("stalled");
    assertThatThrownBy(stalled::next).hasMessageContaining("read nothing");

    Source<SnapshotResponse> recent = open("recent");
    snapshots.releaseSpace(true);
    assertThatThrownBy(slow::next).hasMessageContaining("nearly full");
    assertThat(recent.next()).isNotNull();
  }

  @Test
  void newSnapshotReplacesStalledOne() throws IOException {
    Source<SnapshotResponse> stalled = open("stalled");
    Source<SnapshotResponse> slow = open("slow");
    advance(0.7);
    assertThat(slow.next()).isNotNull();
    assertThatExceptionOfType(KvException.class)
        .isThrownBy(() -> open("too early"))
        .matches(e -> e.error() == KvError.TOO_MANY_REQUESTS);
    advance(0.7);
    Source<SnapshotResponse> backup = open("backup");
    assertThat(closed).containsExactly("stalled");
    assertThat(slow.next()).isNotNull();
    assertThat(backup.next()).isNotNull();
    assertThatThrownBy(stalled::next).hasMessageContaining("read nothing for a minute");
    stalled.close();
    assertThat(closed).containsExactly("stalled");
  }

  @Test
  void stalledSnapshotContinuesIfNoOtherIsRequested() throws IOException {
    Source<SnapshotResponse> stalled = open("stalled");
    advance(90);
    Source<SnapshotResponse> other = open("other");
    assertThat(stalled.next()).isNotNull();
    other.close();
    open("next").close();
    assertThat(closed).containsExactly("other", "next");
  }

  @Test
  void failureToOpenSnapshotDoesntCountAsOpen() {
    for (int i = 0; i < 3; i++) {
      assertThatThrownBy(() ->
              snapshots.open(() -> {
                throw new IllegalStateException("the disk failed");
              }))
          .hasMessage("the disk failed");
    }
    open("next").close();
    assertThat(closed).containsExactly("next");
  }
}
