package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.PendingHistory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the importer with made-up data. {@code EtcdSnapshotTest} imports complete databases. */
final class StateImporterTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @TempDir private Path dir;

  @Test
  void memberThatContinuesTheHistoryAfterAllAcceptsWrites() {
    try (StateImporter importer = StateImporter.create(dir, KvFixture.CONFIG)) {
      importer.awaitNewHistory(new PendingHistory(0, 0, false));
      importer.finish(1, -1, -1);
    }
    assertThat(refusesWrites()).isTrue();

    StateFiles.continueHistory(dir, KvFixture.CONFIG);

    assertThat(refusesWrites()).isFalse();
  }

  private boolean refusesWrites() {
    try (KvStateMachine state = KvStateMachine.open(dir, KvFixture.CONFIG)) {
      return state.alarms().isStandby();
    }
  }

  /** The history is written in batches, and a single value can be larger than a batch. */
  @Test
  void valuesOfAnySizeAreImported() throws Exception {
    List<KeyValue> versions = new ArrayList<>();
    Random random = new Random(1);
    for (int size : new int[] {1, 9 << 20, 300, 3 << 20, 3 << 20, 0}) {
      byte[] value = new byte[size];
      random.nextBytes(value);
      long revision = versions.size() + 2;
      versions.add(
          KeyValue.newBuilder()
              .setKey(KEY)
              .setValue(ByteString.copyFrom(value))
              .setCreateRevision(2)
              .setModRevision(revision)
              .setVersion(revision - 1)
              .build());
    }
    try (StateImporter importer = StateImporter.create(dir, KvFixture.CONFIG)) {
      for (KeyValue version : versions) {
        importer.addEvent(new HistoryPosition(version.getModRevision(), 0), false, version);
      }
      importer.finish(versions.size() + 1, -1, -1);
    }
    try (KvStateMachine state = KvStateMachine.open(dir, KvFixture.CONFIG);
        ReadView view = state.view()) {
      for (KeyValue version : versions) {
        RangeRequest request =
            RangeRequest.newBuilder().setKey(KEY).setRevision(version.getModRevision()).build();
        assertThat(view.range(request).getKvsList()).containsExactly(version);
      }
    }
  }
}
