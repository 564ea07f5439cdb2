package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.CompactionResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CommandResults;
import io.grpc.ServerServiceDefinition;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compacts history while this member is the leader. Repeats a failed compaction at the next check. */
public final class AutoCompactor implements Feature {
  private static final Logger log = LoggerFactory.getLogger(AutoCompactor.class);

  /** The revision of an empty store, which has no history to compact. */
  private static final long EMPTY_STORE = 1;

  private final MemberContext member;
  private final Optional<RetentionPolicy> policy;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("auto-compactor", true));

  public AutoCompactor(MemberContext member, AutoCompactionConfig config) {
    this.member = member;
    this.policy = config.policy();
  }

  @Override
  public List<ServerServiceDefinition> services() {
    return List.of();
  }

  @Override
  public void start() {
    policy.ifPresent(
        retention -> {
          long nanos = retention.checkInterval().toNanos();
          var unused =
              thread.scheduleAtFixedRate(
                  () -> check(retention), nanos, nanos, TimeUnit.NANOSECONDS);
        });
  }

  private void check(RetentionPolicy retention) {
    try {
      long current = member.state().events().currentRevision();
      long revision = retention.revisionToCompact(System.nanoTime(), current);
      long compacted = member.state().events().compactedRevision();
      if (revision > Math.max(EMPTY_STORE, compacted) && isLeader()) {
        compact(revision);
        retention.onCompacted(System.nanoTime());
      }
    } catch (CompletionException | KvException e) {
      log.warn("automatic compaction failed ({}); retrying at the next check", e.getMessage());
    } catch (RuntimeException e) {
      log.error("unexpected error in automatic compaction; retrying at the next check", e);
    }
  }

  private boolean isLeader() {
    return member.replica().leader().equals(Optional.of(member.self().toNodeId()));
  }

  private void compact(long revision) {
    KvCommand.Builder command =
        KvCommand.newBuilder()
            .setAutoCompaction(CompactionRequest.newBuilder().setRevision(revision));
    try {
      CommandResults.of(member.router().propose(command).join(), CompactionResponse.class);
      log.info("automatic compaction: removing the history before revision {}", revision);
    } catch (KvException e) {
      if (e.error() != KvError.COMPACTED) { // A client has compacted a later revision meanwhile.
        throw e;
      }
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
