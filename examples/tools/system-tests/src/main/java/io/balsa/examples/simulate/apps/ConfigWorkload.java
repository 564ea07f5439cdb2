package io.balsa.examples.simulate.apps;

import io.balsa.examples.config.Config;
import io.balsa.examples.config.Config.Setting;
import io.balsa.examples.config.ConfigService;
import io.balsa.examples.config.Settings;
import io.balsa.raft.ReadMode;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.testkit.SimClient;
import io.balsa.raft.testkit.SimCluster;
import io.balsa.raft.testkit.simulator.SeedRunner;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The configuration service, with processes that write, count, read, register and subscribe. */
public final class ConfigWorkload {
  private static final List<String> KEYS = List.of("db/url", "db/user", "web/port");
  private static final List<String> PREFIXES = List.of("", "db/", "db/url", "up/");

  private final SimCluster cluster;
  private final ChangeHistory history = new ChangeHistory();
  private final CallOrder order = new CallOrder();

  /** The present subscription and registration of each program. */
  private final Map<String, ChangeHistory.Subscriber> subscribers = new TreeMap<>();

  private final Map<String, String> registrations = new TreeMap<>();

  /** The values that were set by a compare-and-set whose caller has learned of its success. No value may be set twice. */
  private final Set<String> counted = new HashSet<>();

  private int processes;

  private ConfigWorkload(SimCluster cluster) {
    this.cluster = cluster;
  }

  public static SeedRunner runner() {
    return SimCluster.runner(
        cluster -> new ConfigWorkload(cluster).run(),
        "CLIENT_CRASHED",
        "COMPARISON_FAILED",
        "COUNTED",
        "EVENT_RECEIVED",
        "READ_AGAIN",
        "UPGRADE_FINALIZED");
  }

  private void run() {
    cluster.startHosts(release(Settings::new, 0));
    for (int i = 0; i < 2; i++) {
      cluster.startClient("writer", this::write);
      cluster.startClient("service", this::serve);
    }
    if (cluster.sometimes("upgrade")) {
      cluster.upgradeWithFaults(release(NextSettings::new, 1));
    } else {
      cluster.runWithFaults();
    }
    cluster.eventually(client -> {
      order.checkServed();
      Set<String> registered = ConfigService.config(client).sync().list("up/").keySet();
      Oracle.check(
          registered.equals(Set.copyOf(registrations.values())),
          "Registrations",
          "%s are registered, but %s run",
          registered,
          registrations);

      subscribers.values().forEach(ChangeHistory.Subscriber::checkCaughtUp);
    });
    cluster.call(client -> {
      long last = history.revision();
      history.revisionsOf("", ConfigService.config(client).sync().list(""), last);
    });
    order.check(history.values(""));
    List<String> counts = history.values("count");
    Oracle.check(
        counts.equals(IntStream.rangeClosed(1, counts.size()).mapToObj(Integer::toString).toList()),
        "CompareAndSet",
        "the counter had the values %s",
        counts);
  }

  private Consumer<RaftServer.Builder> release(Function<ObjectContext, Config> code, int version) {
    var machines =
        ReplicatedObject.hosting(
            Config.class, code.compose(history::recording), Codec.json(), version);
    return host -> host.group("config", machines);
  }

  private void write(SimClient process) {
    ReplicatedObject<Config> config = ConfigService.config(process.client());
    order.callAtTheEnd(process, "", label -> config.async(each -> each.set("db/url", label)));
    process.repeat(
        Duration.ofSeconds(3),
        () -> {
          for (int left = process.random().nextInt(1, 6); left > 0; left--) {
            String key = pick(process, KEYS);
            order.call(process, "", label -> config.async(each -> each.set(key, label)));
          }
        });
    process.repeat(
        Duration.ofSeconds(6),
        () -> {
          long own =
              config.sync().set(pick(process, KEYS), process.random().nextBoolean() ? "" : "on");
          order.acknowledge(own);
          history.revisionsOf("", config.sync(ReadMode.LOCAL).list(""), own);
        });
    process.repeat(Duration.ofSeconds(6), () -> count(config.sync()));
  }

  private void count(Config config) {
    long known = order.acknowledged();
    Map<String, Setting> all = config.list("");
    history.revisionsOf("", all, known);
    Setting count = all.getOrDefault("count", new Setting("0", 0, 0));
    String next = Long.toString(Long.parseLong(count.value()) + 1);
    boolean isSet = config.compareAndSet("count", count.revision(), next);
    cluster.reached(isSet ? "COUNTED" : "COMPARISON_FAILED");
    Oracle.check(
        history.values("count").contains(next),
        "CompareAndSet",
        "a comparison returns %s, but no writer has set %s",
        isSet,
        next);
    Oracle.check(!isSet || counted.add(next), "CompareAndSet", "two writers have set %s", next);
  }

  private void serve(SimClient process) {
    AtomicReference<Subscription> subscription = new AtomicReference<>(subscribe(process));
    process.repeat(
        Duration.ofSeconds(20), () -> subscription.getAndSet(subscribe(process)).close());
    String key = "up/" + ++processes;
    registrations.put(process.name(), key);
    ConfigService.register(process.client(), key, process.name());
  }

  private Subscription subscribe(SimClient process) {
    String prefix = pick(process, PREFIXES);
    ChangeHistory.Subscriber subscriber = history.new Subscriber(prefix);
    subscribers.put(process.name(), subscriber);
    long acknowledged = order.acknowledged();
    return ConfigService.watch(
        process.client(),
        prefix,
        state -> {
          cluster.reached(subscriber.hasState() ? "READ_AGAIN" : "SUBSCRIBED");
          subscriber.onState(state, acknowledged);
        },
        event -> {
          cluster.reached("EVENT_RECEIVED");
          Oracle.check(
              subscribers.containsValue(subscriber),
              "Cancellation",
              "a closed subscription receives %s",
              event);
          subscriber.onChange(event.key(), event.value());
          if (process.random().nextInt(30) == 0) {
            process
                .client()
                .runtime()
                .awaitQuietly(new CompletableFuture<>(), Duration.ofSeconds(3));
          }
        });
  }

  private static String pick(SimClient process, List<String> choices) {
    return choices.get(process.random().nextInt(choices.size()));
  }
}
