package io.balsa.examples.chaos.bugs;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.ForwardingReplica;
import io.balsa.kv.request.Replica;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.RevisionLossBug;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.LogStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Bugs that {@code chaos --bug} builds into members to test its checkers. Released jars don't contain them. */
enum PlantedBug implements MemberEnvironment {

  /** Acknowledged writes are lost when a majority is killed. */
  REPLY_BEFORE_FSYNC {
    @Override
    public LogStore log(Path dir) {
      return new EarlyAcknowledgementBug(super.log(dir));
    }
  },

  /** A member serves linearizable reads from its local state without confirming the commit index. */
  READ_WITHOUT_QUORUM {
    @Override
    public Replica replica(Replica node) {
      return new UnconfirmedReads(node);
    }
  },

  /** Some transactions are applied without their conditions, so that updates of outdated objects succeed. */
  UPDATE_IGNORES_REVISION {
    @Override
    public Replica replica(Replica node) {
      return new UnconditionalUpdates(node);
    }
  },

  /** A watch whose next revision is compacted skips the missing events instead of failing. */
  WATCH_SKIPS_AT_COMPACTION {
    @Override
    public EventSource events(KvStateMachine state) {
      return new EventsWithGaps(super.events(state));
    }
  },

  /** A restarted store continues from the newest revision of an existing key instead of the last revision. */
  REVISION_NOT_RESTORED {
    @Override
    public OrderedStore store(Path dir, KvStateConfig config) {
      return RevisionLossBug.open(dir, config);
    }
  },

  /** A starting member serves clients from the last flush of its state. */
  SERVES_OLD_STATE {
    @Override
    List<SourcePatch> patches() {
      return List.of(
          patch("call.ReadinessGate", Map.of("boolean isOpen;", "boolean isOpen = true;")),
          new SourcePatch(
              "raft-core/core",
              "io.balsa.raft.protocol.CoreState",
              Map.of("if (log.matches(commitHint))", "if (false)")));
    }
  },

  /** A call needs no permission if authentication was disabled when its headers arrived. */
  PERMISSION_AT_HEADERS {
    @Override
    List<SourcePatch> patches() {
      String early =
          "this.access = dispatcher.auth().state().enabled() ? rpc.access() : Access.OPEN;";
      return List.of(patch("call.DispatchedCall", Map.of("this.access = rpc.access();", early)));
    }
  },

  /** A watch keeps the permissions that its user had when it was created. */
  WATCH_KEEPS_PERMISSION {
    @Override
    List<SourcePatch> patches() {
      return List.of(
          patch(
              "auth.UserAuthenticator", Map.of("Permissions.of(later, ", "Permissions.of(now, ")));
    }
  },

  /** Voters can be removed while their successors have no data, until a single copy is left. */
  REMOVAL_LEAVES_ONE_COPY {
    @Override
    List<SourcePatch> patches() {
      return List.of(
          patch(
              "members.MemberRules",
              Map.of(
                  "settings.strict()", "false",
                  "majorityOf(voters + pendingVoters)", "0")));
    }
  },

  /** The cache of log entries has a fixed size, whatever the size of the heap. */
  CACHE_IGNORES_HEAP {
    @Override
    List<SourcePatch> patches() {
      return List.of(
          new SourcePatch(
              "kvstore/server",
              "io.balsa.kv.server.config.ServerConfig",
              Map.of(
                  ".entryCacheBytesMax(memory.bytes(Part.LOG_ENTRIES))",
                  ".entryCacheBytesMax(64 << 20)")));
    }
  };

  List<SourcePatch> patches() {
    return List.of();
  }

  private static SourcePatch patch(String className, Map<String, String> edits) {
    return new SourcePatch("kvstore/engine", "io.balsa.kv." + className, edits);
  }

  /** Doesn't wait for the read barrier. */
  private static final class UnconfirmedReads extends ForwardingReplica {
    UnconfirmedReads(Replica node) {
      super(node);
    }

    @Override
    public CompletableFuture<Long> readBarrier() {
      return CompletableFuture.completedFuture(0L);
    }
  }

  /** Removes the conditions of some transactions. */
  private static final class UnconditionalUpdates extends ForwardingReplica {
    private static final int TRANSACTIONS_PER_BUG = 16;

    private final AtomicInteger transactions = new AtomicInteger();

    UnconditionalUpdates(Replica node) {
      super(node);
    }

    @Override
    public CompletableFuture<Outcome<KvResult>> propose(Bytes encoded) {
      KvCommand command = CommandCodec.decode(encoded);
      if (!command.hasTxn() || transactions.incrementAndGet() % TRANSACTIONS_PER_BUG != 0) {
        return super.propose(encoded);
      }
      KvCommand.Builder changed = command.toBuilder();
      changed.getTxnBuilder().clearCompare();
      return super.propose(CommandCodec.encode(changed));
    }
  }

  /** Continues after the compacted revision instead of failing. */
  private record EventsWithGaps(EventSource events) implements EventSource {
    @Override
    public long currentRevision() {
      return events.currentRevision();
    }

    @Override
    public @Nullable KeyValue readVersion(HistoryPosition position) {
      return events.readVersion(position);
    }

    @Override
    public void keepValue(KeyValue written, int sub) {
      events.keepValue(written, sub);
    }

    @Override
    public AuthState auth() {
      return events.auth();
    }

    /** Hides the compaction, so that watches from compacted revisions are accepted. */
    @Override
    public long compactedRevision() {
      return -1;
    }

    @Override
    public HistoryBatch read(
        HistoryPosition from,
        long throughRevision,
        EventFilter filter,
        int rowsMax,
        long bytesMax) {
      try {
        return events.read(from, throughRevision, filter, rowsMax, bytesMax);
      } catch (HistoryCompactedException compacted) {
        return events.read(
            HistoryPosition.startOf(compacted.compactedRevision()),
            Math.max(throughRevision, compacted.compactedRevision()),
            filter,
            rowsMax,
            bytesMax);
      }
    }
  }
}
