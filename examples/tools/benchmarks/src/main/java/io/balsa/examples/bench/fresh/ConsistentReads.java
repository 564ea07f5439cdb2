package io.balsa.examples.bench.fresh;

import com.google.gson.Gson;
import io.balsa.examples.bench.kv.Meter;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Tally;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Creates a ConfigMap and lists Secrets in turn, through a real API server. The API server answers a list from its cache,
 * but only when the store has told it that no Secret has changed up to the current revision.
 */
final class ConsistentReads {
  private static final Gson GSON = new Gson();

  private static final int WARM_UP_CALLS = 6_000;

  /** The members that the API server connects to. */
  enum Route {
    SINGLE("one member"),
    LEADER("the leader"),
    FOLLOWER1("first follower"),
    FOLLOWER2("second follower"),
    ALL("three members");

    final String title;

    Route(String title) {
      this.title = title;
    }

    private String urls(Cluster store) {
      int leader = store.awaitLeader().number();
      return switch (this) {
        case SINGLE, ALL -> store.clientUrls();
        case LEADER -> store.member(leader).clientUrl();
        case FOLLOWER1 -> store.member((leader + 1) % Subject.MEMBERS).clientUrl();
        case FOLLOWER2 -> store.member((leader + 2) % Subject.MEMBERS).clientUrl();
      };
    }
  }

  private ConsistentReads() {}

  /** Makes unmeasured calls to an API server, so that the JIT compiles the benchmark's HTTP client. */
  static void warmUp(String system) {
    var _ =
        measure(
            system,
            Route.SINGLE,
            api -> {
              for (int i = 0; i < WARM_UP_CALLS; i++) {
                throwIfFailed(api.call("/version", ""));
              }
              return writeAndList(api, 10);
            });
  }

  /** Returns the latency of the lists. The rate and the costs include the writes and the API server. */
  static Row measure(String system, Route route, int lists) {
    return measure(system, route, api -> writeAndList(api, lists));
  }

  private static Row measure(String system, Route route, Function<ApiServer, Tally> load) {
    try (Subject subject =
            Subject.open(system, route == Route.SINGLE ? 1 : Subject.MEMBERS, List.of());
        ApiServer api = new ApiServer(subject.cluster().dir(), route.urls(subject.cluster()))) {
      api.awaitReady();
      List<Long> pids = new ArrayList<>(List.of(api.pid()));
      subject.cluster().members().forEach(member -> pids.add(member.process().pid()));
      return Meter.during(() -> Usage.of(pids), () -> load.apply(api)).with("case", route.title);
    }
  }

  private static Tally writeAndList(ApiServer api, int lists) {
    Tally tally = new Tally(1);
    tally.measure();
    for (int i = 0; i < lists; i++) {
      throwIfFailed(
          api.call(
              ApiServer.NAMESPACE + "/configmaps",
              GSON.toJson(Map.of("metadata", Map.of("name", "c" + i)))));
      long start = System.nanoTime();
      throwIfFailed(api.call(ApiServer.NAMESPACE + "/secrets", ""));
      tally.done(System.nanoTime() - start);
    }
    return tally;
  }

  private static void throwIfFailed(String error) {
    if (!error.isEmpty()) {
      throw new HarnessException(ApiServer.PROGRAM + ": " + error);
    }
  }
}
