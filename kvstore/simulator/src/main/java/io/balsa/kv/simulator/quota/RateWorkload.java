package io.balsa.kv.simulator.quota;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.RateLimit;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.history.CommandLog;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * One user sends bursts of calls from several hosts, and changes its own limit. Each member must admit exactly what a token bucket
 * admits with the limit at the member's applied index.
 */
public final class RateWorkload implements Workload, CallOracle {
  private static final String USER = "hasty";
  private static final int CALLS_PER_SECOND = 4;

  private static final RangeRequest READ = KeySpan.of(USER).range().setSerializable(true).build();

  private final StoreRun run;
  private final SplittableRandom random;
  private final Map<MemberProcess, Bucket> buckets = new HashMap<>();
  private final Set<SimCall> excessive = new HashSet<>();

  private final CommandLog log = new CommandLog(this::onCommand);

  /** The limits of clients from each log index on. */
  private final NavigableMap<Long, Map<String, Long>> limits = new TreeMap<>(Map.of(0L, Map.of()));

  /** The model of a token bucket. Its credit is measured in the nanoseconds that it took to earn. */
  private static final class Bucket {
    private long creditNanos = SECOND;
    private long filledNanos;

    boolean take(long nanosPerCall, long nowNanos) {
      creditNanos = Math.min(SECOND, creditNanos + nowNanos - filledNanos);
      filledNanos = nowNanos;
      boolean suffices = creditNanos >= nanosPerCall;
      creditNanos -= suffices ? nanosPerCall : 0;
      return suffices;
    }
  }

  public RateWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    run.cluster().clients().observe(this);
    run.cluster().addListener(log);
  }

  @Override
  public void start() {
    run.every(300 * MILLI, this::burst);
    changeLimit(run.cluster().clients().create("limiter").certificate(USER));
  }

  /** Keeps changing rate limits at random. Sets the default limit "*" only after exempting root, which the other workloads use. */
  private void changeLimit(SimClient client) {
    if (run.isStopping()) {
      return;
    }
    Map<String, Long> now = limits.lastEntry().getValue();
    SetLimitRequest.Builder change = SetLimitRequest.newBuilder();
    if (now.isEmpty() || random.nextBoolean()) {
      change
          .setRemove(random.nextInt(4) == 0)
          .getRateBuilder()
          .setClient(USER)
          .setCallsPerSecond(random.nextInt(-1, 2 * CALLS_PER_SECOND));
    } else if (now.containsKey("root")) {
      change
          .setRemove(random.nextInt(4) == 0)
          .getRateBuilder()
          .setClient("*")
          .setCallsPerSecond(CALLS_PER_SECOND);
    } else {
      change.getRateBuilder().setClient("root").setCallsPerSecond(-1);
    }
    client.moveOn();
    client.call(
        Rpc.SET_LIMIT,
        change.build(),
        Duration.ofSeconds(2),
        reply -> run.after(random.nextLong(SECOND), () -> changeLimit(client)));
  }

  private void onCommand(KvCommand command, long index) {
    SetLimitRequest change = command.getSetLimit();
    if (change.hasRate()) {
      Map<String, Long> next = new HashMap<>(limits.lastEntry().getValue());
      next.put(change.getRate().getClient(), change.getRate().getCallsPerSecond());
      if (change.getRemove()) {
        next.remove(change.getRate().getClient());
      }
      limits.put(index, next);
    }
  }

  private boolean admits(MemberProcess process) {
    long index = process.engine().orElseThrow().context().state().lastApplied().index();
    Map<String, Long> applied = Objects.requireNonNull(limits.floorEntry(index)).getValue();
    long limit = applied.getOrDefault(USER, applied.getOrDefault("*", -1L));
    Bucket bucket = buckets.computeIfAbsent(process, first -> new Bucket());
    return limit < 0 || (limit > 0 && bucket.take(SECOND / limit, process.runtime().nanoTime()));
  }

  /** Checks that a client with a rate limit of 0 appears in the load report, and can still remove that limit. */
  @Override
  public void check() {
    SimClient client = run.cluster().clients().create("limiter").certificate(USER);
    SetLimitRequest block =
        SetLimitRequest.newBuilder()
            .setRate(RateLimit.newBuilder().setClient(USER).setCallsPerSecond(0))
            .build();
    SimMember member = run.served(client, Rpc.SET_LIMIT, block).member();
    run.served(client.pin(member), Rpc.RANGE, READ, KvError.TOO_MANY_REQUESTS);
    LoadReport load = member.engine().orElseThrow().context().load().report();
    run.check(
        load.getTotal().getRejectionsPerSecond() > 0
            && load.getRejectionsList().stream().anyMatch(limit -> limit.getClient().equals(USER)),
        "LoadIsReported",
        "%s omits the blocked client: %s",
        member,
        load);
    run.served(client, Rpc.SET_LIMIT, block.toBuilder().setRemove(true).build());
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
      if (!admits(process)) {
        run.reach("rate limit exceeded");
        excessive.add(call);
      }
    }
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    if (USER.equals(call.user()) && call.rpc() != Rpc.SET_LIMIT) {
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
