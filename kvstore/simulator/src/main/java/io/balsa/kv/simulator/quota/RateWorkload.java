package io.balsa.kv.simulator.quota;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/** One user sends bursts of calls from several hosts. Each member must admit exactly what a token bucket admits. */
public final class RateWorkload implements Workload, CallOracle {
  private static final String USER = "hasty";
  private static final int CALLS_PER_SECOND = 4;
  private static final long NANOS_PER_CALL = SECOND / CALLS_PER_SECOND;
  private static final RangeRequest READ = KeySpan.of(USER).range().setSerializable(true).build();

  private final StoreRun run;
  private final SplittableRandom random;
  private final Map<MemberProcess, Bucket> buckets = new HashMap<>();
  private final Set<SimCall> excessive = new HashSet<>();

  /** Its credit is measured in the nanoseconds that it took to earn. */
  private static final class Bucket {
    private long creditNanos = SECOND;
    private long filledNanos;

    boolean take(long nowNanos) {
      creditNanos = Math.min(SECOND, creditNanos + nowNanos - filledNanos);
      filledNanos = nowNanos;
      boolean suffices = creditNanos >= NANOS_PER_CALL;
      creditNanos -= suffices ? NANOS_PER_CALL : 0;
      return suffices;
    }
  }

  public RateWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    run.cluster().clients().observe(this);
  }

  @Override
  public List<String> flags() {
    return List.of(
        "--balsa-client-rate-limits=root=unlimited,"
            + (random.nextBoolean() ? USER : "*")
            + "="
            + CALLS_PER_SECOND);
  }

  @Override
  public void start() {
    run.every(300 * MILLI, this::burst);
  }

  private void burst() {
    SimClient client =
        run.cluster().clients().create("host-" + random.nextInt(3)).certificate(USER);
    for (int i = random.nextInt(2 * CALLS_PER_SECOND); i >= 0 && !run.isStopping(); i--) {
      client.call(
          i > 0 ? Rpc.RANGE : Rpc.STATUS,
          i > 0 ? READ : StatusRequest.getDefaultInstance(),
          Duration.ofMillis(100),
          reply -> {});
    }
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (USER.equals(call.user()) && call.rpc() == Rpc.RANGE) {
      MemberProcess process = call.member().process().orElseThrow();
      if (!buckets
          .computeIfAbsent(process, first -> new Bucket())
          .take(process.runtime().nanoTime())) {
        run.reach("rate limit exceeded");
        excessive.add(call);
      }
    }
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    if (USER.equals(call.user())) {
      boolean isExcessive = excessive.remove(call);
      run.check(
          isExcessive == Statuses.is(status, KvError.TOO_MANY_REQUESTS),
          "RateLimit",
          "%s is %s its limit, but has ended with %s",
          call,
          isExcessive ? "beyond" : "within",
          status);
    }
  }
}
