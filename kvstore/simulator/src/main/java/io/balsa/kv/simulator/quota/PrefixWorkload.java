package io.balsa.kv.simulator.quota;

import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.admin.PrefixQuota;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.quota.PrefixQuotas;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.history.CommandLog;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Writes to a prefix with a small quota, which keeps changing. In the end, each member must know the exact size of each prefix, also of those
 * that other workloads use, and must enforce the quota to the byte.
 */
public final class PrefixWorkload implements Workload {
  private static final String PREFIX = "quota/";
  private static final int QUOTA_BYTES = 1_000;

  /** The quotas that the workload sets. That of "b/" is so small that the clients of the workload "auth" exceed it. */
  private static final List<SetLimitRequest> QUOTAS =
      List.of(
          quota("b/", 30),
          quota(PREFIX, QUOTA_BYTES),
          quota("k", 1 << 30),
          quota("l", 1 << 30),
          quota("lease/", 1 << 30));

  private final StoreRun run;
  private final SplittableRandom random;
  private final SimClient client;
  private final Deque<SetLimitRequest> changes = new ArrayDeque<>(QUOTAS);

  /** The quotas after the last committed command. */
  private final Map<ByteString, Long> expected = new HashMap<>();

  private final CommandLog log =
      new CommandLog((command, index) -> onChange(command.getSetLimit()));
  private boolean hasStopped;

  public PrefixWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.client = run.cluster().clients().create("tenant");
    run.cluster().addListener(log);
  }

  private void onChange(SetLimitRequest change) {
    if (change.getRemove()) {
      expected.remove(change.getQuota().getPrefix());
    } else if (change.hasQuota()) {
      expected.put(change.getQuota().getPrefix(), change.getQuota().getBytes());
    }
  }

  private static SetLimitRequest quota(String prefix, long bytes) {
    return SetLimitRequest.newBuilder()
        .setQuota(
            PrefixQuota.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).setBytes(bytes))
        .build();
  }

  @Override
  public void start() {
    write();
  }

  private void write() {
    if (run.isStopping()) {
      hasStopped = true;
      return;
    }
    if (!changes.isEmpty()) {
      changeQuota();
      return;
    }
    if (random.nextInt(8) == 0) {
      // Remove a quota and set it again. It must then count the keys that were written in between.
      SetLimitRequest other = QUOTAS.get(random.nextInt(QUOTAS.size()));
      changes.addAll(
          List.of(
              other.toBuilder().setRemove(true).build(),
              quota(PREFIX, random.nextInt(1, 2 * QUOTA_BYTES)),
              other));
    }
    PutRequest put = put(random.nextInt(4), random.nextInt(10, 600));
    boolean deletes = random.nextInt(5) == 0;
    client.moveOn();
    client.call(
        deletes ? Rpc.DELETE_RANGE : Rpc.PUT,
        deletes ? DeleteRangeRequest.newBuilder().setKey(put.getKey()).build() : put,
        Duration.ofSeconds(10),
        reply -> run.after(random.nextLong(200 * MILLI), this::write));
  }

  private void changeQuota() {
    client.call(
        Rpc.SET_LIMIT,
        changes.element(),
        Duration.ofSeconds(10),
        reply -> {
          if (reply.isOk()) {
            changes.remove();
          }
          run.after(random.nextLong(50 * MILLI), this::write);
        });
  }

  /** @param bytes the size of the key and the value together */
  private static PutRequest put(int number, int bytes) {
    ByteString key = ByteString.copyFromUtf8(PREFIX + number);
    return PutRequest.newBuilder()
        .setKey(key)
        .setValue(ByteString.copyFromUtf8(".".repeat(bytes - key.size())))
        .build();
  }

  @Override
  public Optional<String> unsettled() {
    if (!hasStopped) {
      return Optional.of("the tenant's call doesn't end");
    }
    History history = run.cluster().history();
    for (SimMember member : run.cluster().healthy()) {
      PrefixQuotas quotas = member.engine().map(Engine::prefixQuotas).orElse(null);
      if (quotas == null) {
        return Optional.of(member + " is down");
      }
      if (!quotas.quotas().equals(expected)) {
        return Optional.of(member + " has the quotas " + quotas.usage());
      }
      for (ByteString prefix : quotas.quotas().keySet()) {
        long bytes =
            history.range(prefix, KeySpan.ofPrefix(prefix).end(), history.revision()).stream()
                .mapToLong(kv -> kv.getKey().size() + kv.getValue().size())
                .sum();
        if (quotas.usedBytes(prefix) != bytes) {
          return Optional.of(
              member
                  + " counts "
                  + quotas.usedBytes(prefix)
                  + " instead of "
                  + bytes
                  + " bytes in "
                  + prefix.toStringUtf8());
        }
      }
    }
    return Optional.empty();
  }

  @Override
  public void check() {
    run.served(client, Rpc.SET_LIMIT, quota(PREFIX, QUOTA_BYTES));
    run.served(client, Rpc.DELETE_RANGE, KeySpan.ofPrefix(PREFIX).delete().build());
    PutRequest large = put(0, QUOTA_BYTES - 100);
    if (!run.served(client, Rpc.PUT, large, KvError.PREFIX_QUOTA_EXCEEDED).isOk()) {
      // Wait and retry. After a deletion that exceeds a batch, members measure the sizes of their
      // prefixes in the background.
      run.awaitNone(this::unsettled);
      run.served(client, Rpc.PUT, large);
    }
    run.awaitNone(this::unsettled);
    client.moveOn();
    boolean isExceeded =
        run.served(client, Rpc.PUT, put(1, 101), KvError.PREFIX_QUOTA_EXCEEDED).isOk();
    run.check(!isExceeded, "QuotaHolds", "the prefix %s has exceeded its quota", PREFIX);
    run.served(client, Rpc.PUT, put(0, QUOTA_BYTES));
  }
}
