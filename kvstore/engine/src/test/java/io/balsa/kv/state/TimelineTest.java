package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TimelineStart;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.EntryId;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The state must return its timeline even if reads of the store fail, because the archiver polls it on threads that can't handle
 * a failure.
 */
final class TimelineTest {
  @Test
  void timelineIsKnownAlthoughReadsFindDamage(@TempDir Path dir) {
    AtomicBoolean isDamaged = new AtomicBoolean();
    HeapStore.Faults faults =
        new HeapStore.Faults() {
          @Override
          public boolean readsDamage() {
            return isDamaged.get();
          }
        };
    var store =
        new HeapStore.Factory(Disk.ofSystem(), faults).open(dir, KvFixture.CONFIG.storeSettings());
    try (KvStateMachine machine = KvStateMachine.on(store, KvFixture.CONFIG)) {
      var start =
          KvCommand.newBuilder()
              .setTimelineStart(TimelineStart.newBuilder().setId("a").setIsNew(true));
      var _ = machine.apply(new EntryId(1, 1), CommandCodec.encode(start));
      isDamaged.set(true);
      assertThat(machine.timeline().getId()).isEqualTo("a");
    }
  }
}
