package io.balsa.raft.storage.rocksdb.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class RocksSessionsTest {
  private static final NodeId SELF = NodeId.of("a");
  private static final Bytes A = Bytes.utf8("a");
  private static final Bytes B = Bytes.utf8("b");

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final RaftHost host =
      RaftHost.builder(SELF)
          .runtime(runtime)
          .transport(new MemoryNetwork(runtime).transport(SELF))
          .logStore(new MemoryLogStore())
          .snapshotStore(new MemorySnapshotStore())
          .start()
          .bootstrap(List.of(SELF));
  private @TempDir Path dir;

  /** A command is a key. The end of a session deletes the key that equals its id. */
  private static final class Keys extends RocksStateMachine<Long> {
    Bytes failing = Bytes.EMPTY;

    Keys(Path directory) {
      super(directory);
    }

    @Override
    protected Long apply(Batch db, Bytes command) {
      if (command.equals(failing)) {
        throw new IllegalStateException("a local failure");
      }
      db.put(command, command);
      return 0L;
    }

    @Override
    protected void onSessionEnded(Batch db, long session) {
      db.delete(Bytes.ofLong(session));
    }

    Set<Bytes> all() {
      return read(db -> db.scan(Bytes.EMPTY, Bytes.EMPTY, 10)).keySet();
    }
  }

  @Test
  void sessionFromBeforeARestartEndsOnce() {
    try (host;
        Keys keys = new Keys(dir)) {
      long id;
      try (var node = open(SessionStateMachine.of(keys, ResultCodec.LONG))) {
        id = runtime.join(RaftSession.open(node)).id();
      }
      for (int left = 0; left < 2; left++) {
        try (var node = open(SessionStateMachine.of(keys, ResultCodec.LONG))) {
          var _ = node.propose(SessionStateMachine.withoutSession(Bytes.ofLong(id)));
          runtime.join(node.propose(SessionStateMachine.closing(id)));
          assertThat(keys.all()).hasSize(left);
        }
      }
    }
  }

  /**
   * After a failed batch, the same session wrapper must not be opened again: its table in memory lists the first command as
   * applied, but that command's write was discarded with the batch.
   */
  @Test
  void sessionsOfAFailedBatchAreNotUsedAgain() {
    try (host;
        Keys keys = new Keys(dir)) {
      var failed = SessionStateMachine.of(keys, ResultCodec.LONG);
      try (var node = open(failed)) {
        RaftSession<Long> session = runtime.join(RaftSession.open(node));
        keys.failing = B;
        var _ = List.of(session.propose(A), session.propose(B));
        runtime.advance(Duration.ofSeconds(1));
        assertThat(node.stopped()).isCompletedExceptionally();
      }
      keys.failing = Bytes.EMPTY;
      assertThatThrownBy(() -> open(failed)).hasStackTraceContaining("wrap it again");
      open(SessionStateMachine.of(keys, ResultCodec.LONG)).close();
      assertThat(keys.all()).containsExactly(A, B);
    }
  }

  private RaftNode<SessionResult<Long>> open(SessionStateMachine<Long> machine) {
    var node = host.openGroup(GroupId.DEFAULT, machine, List.of(SELF));
    runtime.advance(Duration.ofSeconds(5));
    return node;
  }
}
