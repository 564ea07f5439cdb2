package io.balsa.kv.simulator.memory;

import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.MemoryPool.Account;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.CacheSizes;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.raft.NodeStatus;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Each member's caches and budgets stay within its memory plan, and no reservation outlasts its call. */
public final class MemoryOracle implements Workload, CallOracle {
  /** The size above which a response is checked against the memory budget. Smaller ones count as part of their call's memory. */
  private static final int COUNTED_RESPONSE_BYTES = 8 << 10;

  private static final Set<Rpc> KEY_CALLS = Set.of(Rpc.RANGE, Rpc.PUT, Rpc.DELETE_RANGE, Rpc.TXN);

  private final StoreRun run;
  private final Set<SimCall> openCalls = new LinkedHashSet<>();

  /** The sizes of the large responses that members have sent, whatever they have reserved for them. */
  private final Map<SimCall, Integer> unread = new LinkedHashMap<>();

  public MemoryOracle(StoreRun run) {
    this.run = run;
    run.cluster().clients().observe(this);
  }

  @Override
  public void start() {
    run.every(
        100 * MILLI,
        () -> run.cluster().running().forEach(member -> measure(member.process().orElseThrow())));
  }

  private void measure(MemberProcess process) {
    MemberContext context = process.engine().orElseThrow().context();
    MemoryPlan plan = process.config().memory();
    NodeStatus node = context.node().status();
    // Let the cache exceed its limit while entries aren't durable. They can't be evicted yet, and
    // the limit is checked before they are added.
    long arriving =
        node.persistedIndex() < node.lastIndex()
            ? plan.bytes(Part.RAFT_INBOX) + plan.commandBytes()
            : 0;
    within(process, "cached entries", node.cachedBytes(), plan.bytes(Part.LOG_ENTRIES) + arriving);
    within(process, "Raft's inbox", node.queuedBytes(), plan.bytes(Part.RAFT_INBOX));
    within(process, "requests", context.memory().requests().used(), plan.bytes(Part.REQUESTS));
    Account watches = context.memory().pool().watches();
    long pooled = plan.bytes(Part.WATCHES) + plan.bytes(Part.CONNECTIONS) + plan.bytes(Part.CALLS);
    within(process, "watches", watches.used(), Math.min(watches.bytesMax(), pooled));
    CacheSizes caches = context.state().cacheSizes();
    KvStateConfig limits = process.config().state();
    within(
        process,
        "cached ranges",
        caches.ranges(),
        Math.min(limits.rangeCacheBytes(), plan.bytes(Part.RANGE_CACHE)));
    within(
        process,
        "cached values",
        caches.values(),
        Math.min(limits.limits().valueCacheBytes(), plan.valueCacheBytes()));
    // Reads and writes reserve at most one and a half budgets, and onSend checks them exactly. The
    // rest is for watch events, which are counted for each stream when they already exist.
    within(
        process, "responses", context.memory().responses().used(), 2 * plan.bytes(Part.RESPONSES));
  }

  private void within(MemberProcess process, String part, long bytes, long bytesMax) {
    if (bytes < 0 || bytes > bytesMax) {
      throw run.violation(
          "MemoryPlan", "%s uses %d bytes for %s, but may use %d", process, bytes, part, bytesMax);
    }
  }

  @Override
  public void onStart(SimCall call) {
    openCalls.add(call);
  }

  @Override
  public void onSend(SimCall call, Message response) {
    if (!KEY_CALLS.contains(call.rpc()) || response.getSerializedSize() <= COUNTED_RESPONSE_BYTES) {
      return;
    }
    long budget = memoryOf(call.member()).responses().bytesMax();
    unread.keySet().removeIf(sent -> !sent.isHeldByMember());
    // Count a response as at most three quarters of the budget. A larger read waits for no more
    // than that, so that it can't starve.
    unread.put(call, (int) Math.min(response.getSerializedSize(), budget - budget / 4));
    MemberProcess process = call.member().process().orElseThrow();
    within(process, "unread ranges", unreadBytes(call.member(), Set.of(Rpc.RANGE)), budget);
    within(process, "unread responses", unreadBytes(call.member(), KEY_CALLS), budget + budget / 4);
  }

  private long unreadBytes(SimMember member, Set<Rpc> rpcs) {
    return unread.entrySet().stream()
        .filter(sent -> sent.getKey().member().equals(member) && rpcs.contains(sent.getKey().rpc()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  @Override
  public void onEnd(SimCall call, CallStatus status) {
    openCalls.remove(call);
  }

  @Override
  public void check() {
    run.awaitNone(() -> {
      // Cancel the open calls at each poll, because a client may have been between two
      // attempts.
      List.copyOf(openCalls).forEach(SimCall::cancel);
      return run.cluster().running().stream()
          .map(MemoryOracle::leak)
          .flatMap(Optional::stream)
          .findFirst();
    });
    if (run.cluster().running().stream()
        .anyMatch(member -> memoryOf(member).responses().waits() > 0)) {
      run.reach("response waited for memory");
    }
  }

  private static Optional<String> leak(SimMember member) {
    ClientMemory memory = memoryOf(member);
    boolean hasLeases = member.engine().orElseThrow().context().state().leases().count() > 0;
    List<Long> reserved =
        List.of(
            memory.responses().used(),
            memory.requests().used(),
            memory.pool().watches().used(),
            hasLeases ? 0 : memory.leases().used());
    return reserved.stream().allMatch(bytes -> bytes == 0)
        ? Optional.empty()
        : Optional.of(
            "all calls have ended, but "
                + member
                + " reserves "
                + reserved
                + " bytes for responses, requests, watches and leases");
  }

  private static ClientMemory memoryOf(SimMember member) {
    return member.engine().orElseThrow().context().memory();
  }
}
