package io.balsa.kv.backup;

import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.ClusterMemory;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.state.auth.AuthState;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Receives the changes of the cluster that a standby follows, unless its leases, users or keys wouldn't fit. Thread-safe. */
public final class StandbyService implements Feature {
  /**
   * The multiple of the usual limits that a standby accepts. A source with the same heap may exceed them, and a follower
   * grants the new leases before it revokes the ended ones.
   */
  private static final int LIMIT_FACTOR = 2;

  private final MemberContext context;
  private final ClusterMemory smallest;

  /** The heap for the new leases of the commands in flight. */
  private final AtomicLong proposedBytes = new AtomicLong();

  public StandbyService(MemberContext context, ClusterMemory smallest) {
    this.context = context;
    this.smallest = smallest;
  }

  @Override
  public void serve(Handlers handlers) {
    handlers.unary(Rpc.FOLLOW, this::follow);
  }

  private CompletableFuture<CommandDone> follow(FollowedChanges changes, Call call) {
    KvCommand.Builder command = call.command().setFollowedChanges(changes);
    if (!context.state().alarms().isStandby()) {
      return propose(command); // The state machine refuses it.
    }
    if (longestKey(changes) > LIMIT_FACTOR * smallest.keyBytesMax()
        || (changes.hasAuth() && !hasRoomFor(AuthState.of(changes.getAuth())))) {
      throw KvError.STANDBY_HEAP_TOO_SMALL.exception();
    }
    if (changes.getGrantedLeasesCount() == 0) {
      return propose(command);
    }
    CompletableFuture<Long> newLeases = new CompletableFuture<>();
    context.scheduler().read(call.memory(), newLeases, () -> countNewLeases(changes));
    return newLeases.thenCompose(count -> admit(command, count * MemoryPlan.LEASE_BYTES));
  }

  private static int longestKey(FollowedChanges changes) {
    return Stream.concat(changes.getRevisionsList().stream(), changes.getStagedList().stream())
        .flatMap(revision -> revision.getEventsList().stream())
        .mapToInt(event -> event.getKv().getKey().size())
        .max()
        .orElse(0);
  }

  private boolean hasRoomFor(AuthState users) {
    return users.heapBytes()
        <= Math.max(context.state().auth().heapBytes(), LIMIT_FACTOR * smallest.userBytesMax());
  }

  private long countNewLeases(FollowedChanges changes) {
    return changes.getGrantedLeasesList().stream()
        .filter(lease -> context.state().leases().lookup(lease.getID()).isEmpty())
        .count();
  }

  private CompletableFuture<CommandDone> admit(KvCommand.Builder command, long leaseBytes) {
    long total = proposedBytes.addAndGet(leaseBytes) + context.memory().leases().used();
    CompletableFuture<CommandDone> result =
        leaseBytes > 0 && total > LIMIT_FACTOR * smallest.leaseBytesMax()
            ? CompletableFuture.failedFuture(KvError.STANDBY_HEAP_TOO_SMALL.exception())
            : propose(command);
    return result.whenComplete((done, failure) -> proposedBytes.addAndGet(-leaseBytes));
  }

  private CompletableFuture<CommandDone> propose(KvCommand.Builder command) {
    return context
        .router()
        .propose(command)
        .thenApply(result -> CommandResults.of(result, CommandDone.class));
  }
}
