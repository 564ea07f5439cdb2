package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.StartupException;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ConvertedLogTest {
  private static final GroupId GROUP = GroupId.DEFAULT;
  private static final Optional<NodeId> NO_VOTE = Optional.empty();

  @Test
  void onlyFirstIdentityAndCommitHintAreStoredWithoutTheMarker() {
    LogStore stored = new MemoryLogStore();
    var _ = stored.open(GROUP);
    stored.persist(batch(new HardState(2, NO_VOTE)));
    LogStore log =
        new ConvertedLog(
            stored,
            () -> {
              throw new StartupException("can't mark");
            });
    assertThat(log.readIdentity()).isEmpty();
    var _ = log.open(GROUP);
    HardState hinted = new HardState(2, NO_VOTE, EntryId.ZERO, new EntryId(1, 1));

    log.writeIdentity(Bytes.utf8("first"));
    log.persist(batch(hinted));

    Entry entry = Entry.command(new EntryId(2, 1), Bytes.utf8("x"));
    Optional<SnapshotMeta> snapshot = Optional.of(SnapshotMeta.NONE);
    for (List<PersistBatch> change :
        List.of(
            batch(new HardState(3, NO_VOTE)),
            batch(new HardState(2, Optional.of(new NodeId("n1")))),
            List.of(new PersistBatch(GROUP, 1, Optional.empty(), Optional.empty(), List.of(entry))),
            List.of(new PersistBatch(GROUP, 1, Optional.empty(), snapshot, List.of())))) {
      assertThatThrownBy(() -> log.persist(change)).hasMessage("can't mark");
    }
    assertThatThrownBy(() -> log.writeIdentity(Bytes.utf8("promise")))
        .isInstanceOf(StorageException.class);
    assertThat(stored.open(GROUP).hardState()).isEqualTo(hinted);
    assertThat(stored.readIdentity()).contains(Bytes.utf8("first"));
  }

  private static List<PersistBatch> batch(HardState state) {
    return List.of(new PersistBatch(GROUP, 1, Optional.of(state), Optional.empty(), List.of()));
  }
}
