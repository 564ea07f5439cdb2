package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.CompactionResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.state.history.EventSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compacts history while this member is the leader. Repeats a failed compaction at the next check. */
public final class AutoCompactor {
  private static final Logger log = LoggerFactory.getLogger(AutoCompactor.class);

  /** The revision of an empty store, which has no history to compact. */
  private static final long EMPTY_STORE = 1;

  private final MemberContext member;
  private final RetentionPolicy retention;

  /** Whether a compaction is in flight. Confined to the member's lane for timers, like {@link #retention}. */
  private boolean isCompacting;

  private AutoCompactor(MemberContext member, RetentionPolicy retention) {
    this.member = member;
    this.retention = retention;
  }

  /** Starts the checks, if they are configured. They end when the member stops. */
  public static void start(MemberContext member, AutoCompactionConfig config) {
    config
        .policy()
        .ifPresent(policy ->
            member
                .timers()
                .repeat(policy.checkInterval(), new AutoCompactor(member, policy)::check));
  }

  private void check() {
    EventSource history = member.state().events();
    long revision =
        retention.revisionToCompact(member.runtime().nanoTime(), history.currentRevision());
    boolean isDue = revision > Math.max(EMPTY_STORE, history.compactedRevision());
    if (isDue && !isCompacting && member.node().status().isLeader()) {
      compact(revision);
    }
  }

  private void compact(long revision) {
    KvCommand.Builder command =
        KvCommand.newBuilder()
            .setAutoCompaction(CompactionRequest.newBuilder().setRevision(revision));
    var _ =
        member
            .router()
            .propose(command, result -> CommandResults.of(result, CompactionResponse.class))
            .whenCompleteAsync((done, failure) -> onOutcome(revision, failure), member.timers());
    isCompacting = true;
  }

  private void onOutcome(long revision, @Nullable Throwable failure) {
    isCompacting = false;
    if (failure == null) {
      log.info("automatic compaction: removing the history before revision {}", revision);
    } else if (!(KvException.unwrap(failure) instanceof KvException e
        && e.error() == KvError.COMPACTED)) {
      // COMPACTED is no failure: a client has compacted a later revision meanwhile.
      log.warn(
          "automatic compaction failed ({}); retrying at the next check", failure.getMessage());
      return;
    }
    retention.onCompacted(member.runtime().nanoTime());
  }
}
