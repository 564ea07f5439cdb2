package io.balsa.kv.request;

import io.balsa.kv.call.Handlers;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.peer.MemoryLimits;
import io.balsa.raft.model.Membership;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;

/**
 * The memory of the smallest member for leases, users, long keys and large commands, which each member must be able to hold. These limits are checked
 * before a proposal, never when a command is applied, so members needn't agree on them. Thread-safe.
 */
public final class ClusterMemory implements Feature {
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(10);

  private final MemberContext context;
  private final PeerCalls peers;
  private final MemoryLimits own;

  /**
   * The limits of the other members, by id. A member that is down keeps its entry, because it will have to apply the same
   * commands.
   */
  private final Map<Long, MemoryLimits> others = new ConcurrentHashMap<>();

  private volatile long refreshedNanos;

  public ClusterMemory(MemberContext context, PeerCalls peers, MemoryPlan plan) {
    this.context = context;
    this.peers = peers;
    this.own =
        MemoryLimits.newBuilder()
            .setMemberId(context.self().value())
            .setLeases(plan.leaseBytesMax())
            .setUsers(plan.bytes(Part.USERS))
            .setKey(plan.keyBytesMax())
            .setCommand(plan.commandBytesMax())
            .setDecodedCommand(plan.decodedCommandBytesMax())
            .build();
    this.refreshedNanos = context.runtime().nanoTime();
    peers.serve(
        PeerMethod.MEMORY_LIMITS,
        (limits, caller) -> {
          remember(limits);
          return CompletableFuture.completedFuture(own);
        });
  }

  @Override
  public void serve(Handlers handlers) {}

  @Override
  public void onReady() {
    refresh();
  }

  public long leaseBytesMax() {
    return smallestVoter(MemoryLimits::getLeases);
  }

  public long userBytesMax() {
    return smallestVoter(MemoryLimits::getUsers);
  }

  public long keyBytesMax() {
    return smallest(MemoryLimits::getKey);
  }

  public long commandBytesMax() {
    return smallest(limits -> limits.getCommand() == 0 ? Long.MAX_VALUE : limits.getCommand());
  }

  public long decodedCommandBytesMax() {
    return smallest(MemoryLimits::getDecodedCommand);
  }

  /**
   * Returns the lowest value of a limit among the voters and this member. Ignores other learners: a new member may be too small
   * for the existing data, and would then stop all grants.
   */
  private long smallestVoter(ToLongFunction<MemoryLimits> part) {
    Membership members = context.node().status().membership();
    return smallest(limits ->
        part.applyAsLong(
            members.isVoter(new MemberId(limits.getMemberId()).toNodeId()) ? limits : own));
  }

  private long smallest(ToLongFunction<MemoryLimits> part) {
    if (context.runtime().nanoTime() - refreshedNanos > REFRESH_INTERVAL.toNanos()) {
      refresh();
    }
    long bytes = part.applyAsLong(own);
    for (MemoryLimits other : others.values()) {
      bytes = Math.min(bytes, part.applyAsLong(other));
    }
    return bytes;
  }

  private void refresh() {
    refreshedNanos = context.runtime().nanoTime();
    others.keySet().retainAll(context.members().members().stream().map(Member::getID).toList());
    for (Member member : context.members().members()) {
      MemberId id = new MemberId(member.getID());
      if (!id.equals(context.self())) {
        var _ =
            peers
                .call(id.toNodeId(), PeerMethod.MEMORY_LIMITS, own, null, REFRESH_INTERVAL)
                .thenAccept(this::remember);
      }
    }
  }

  private void remember(MemoryLimits limits) {
    others.put(limits.getMemberId(), limits);
  }
}
