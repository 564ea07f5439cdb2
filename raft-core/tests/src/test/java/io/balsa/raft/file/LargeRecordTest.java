package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.testkit.disk.InterceptedDisk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Batches that exceed the buffer of the {@link LogAppender}. */
final class LargeRecordTest {
  private static final Path DIRECTORY = Path.of("/log");
  private static final long SEGMENT_BYTES = 1 << 20;
  private static final GroupId GROUP = GroupId.DEFAULT;

  private final MemoryDisk disk = new MemoryDisk();
  private final SplittableRandom random = new SplittableRandom(1);
  private final List<Entry> written = new ArrayList<>();

  /** Returns a batch of commands with these sizes, and a membership for each negative one. */
  private PersistBatch batch(int... sizes) {
    int first = written.size();
    for (int size : sizes) {
      EntryId id = new EntryId(1, written.size() + 1L);
      byte[] payload = new byte[Math.max(size, 0)];
      random.nextBytes(payload);
      written.add(
          size < 0
              ? Entry.membership(id, Membership.ofVoters(List.of(NodeId.of("a"))))
              : Entry.command(id, Bytes.wrap(payload)));
    }
    List<Entry> entries = List.copyOf(written.subList(first, written.size()));
    return new PersistBatch(GROUP, 1, Optional.empty(), Optional.empty(), entries);
  }

  private void assertReopensWhole() throws IOException {
    try (FileLogStore store = FileLogStore.on(disk, DIRECTORY, SEGMENT_BYTES)) {
      assertThat(store.open(GROUP).lastIndex()).isEqualTo(written.size());
      assertThat(store.read(GROUP, 1, Long.MAX_VALUE, Long.MAX_VALUE)).isEqualTo(written);
    }
    assertThat(AuditedLog.isIntact(disk, DIRECTORY)).isTrue();
  }

  @Test
  void smallAndLargeBatchesKeepTheirOrderAcrossSegments() throws IOException {
    try (FileLogStore store = FileLogStore.on(disk, DIRECTORY, SEGMENT_BYTES)) {
      store.open(GROUP);
      for (int round = 0; round < 10; round++) {
        store.persist(List.of(batch(9), batch(0, 65_000 + 100 * round, -1, 300_001), batch(7)));
      }
      store.persist(List.of(batch(3 << 20)));
      assertThat(store.read(GROUP, 1, Long.MAX_VALUE, Long.MAX_VALUE)).isEqualTo(written);
    }

    assertThat(disk.files()).anyMatch(file -> file.toString().endsWith(".summary"));
    assertReopensWhole();
  }

  @Test
  void writeContinuesAfterTheDiskWasFullWithinARecord() throws IOException {
    AtomicInteger writesUntilFull = new AtomicInteger();
    var filling =
        new InterceptedDisk(disk) {
          @Override
          protected boolean intercept(Call call) throws IOException {
            if (call == Call.WRITE && writesUntilFull.decrementAndGet() == 0) {
              throw new IOException("No space left on device");
            }
            return false;
          }
        };
    try (FileLogStore store = FileLogStore.on(filling, DIRECTORY, SEGMENT_BYTES)) {
      store.open(GROUP);
      List<PersistBatch> batches = List.of(batch(9), batch(400_000), batch(7));
      writesUntilFull.set(3);

      assertThatThrownBy(() -> store.persist(batches))
          .isInstanceOf(StorageException.Retryable.class);
      store.persist(batches);
    }

    assertReopensWhole();
  }
}
