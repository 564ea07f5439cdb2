package io.balsa.raft.testkit.cluster;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.ProcessKilled;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The simulated world, network and settings that the two clusters of a run share. */
final class Datacenter {
  static final long ELECTION_NANOS = 750 * World.MILLI;

  final World world;
  final SplittableRandom random;
  final SimNetwork network;
  final RaftConfig config;
  final Duration retention;
  final boolean keepsFewEvents;
  final Duration sessionTtl;
  final List<Site> sites = new ArrayList<>();

  /**
   * The ids of all clusters so far. Each new id is checked by the {@link Site} that has bootstrapped it, before its directories
   * can move to the other site.
   */
  final Set<Long> clusters = new HashSet<>();

  final Histories histories = new Histories(this);

  boolean hasFlippedBits;

  Datacenter(World world) {
    this.world = world;
    random = world.random("datacenter");
    SimNetwork.Quality drawn = SimNetwork.Quality.random(world, World.MILLI);
    network =
        new SimNetwork(
            world,
            new SimNetwork.Quality(
                drawn.delayNanos(),
                drawn.reorders(),
                drawn.drop() / 4,
                drawn.duplicate(),
                drawn.longDelay() / 4,
                drawn.longDelayNanos()));
    retention = Duration.ofSeconds(world.isEnabled("short-retention", 0.5) ? 5 : 3_600);
    sessionTtl = Duration.ofSeconds(world.isEnabled("short-sessions", 0.3) ? 3 : 60);
    keepsFewEvents = world.isEnabled("few-events", 0.3);
    config =
        RaftConfig.builder()
            .electionTimeout(Duration.ofNanos(ELECTION_NANOS))
            .heartbeatInterval(Duration.ofNanos(ELECTION_NANOS / 5))
            .proposalTimeout(Duration.ofSeconds(3))
            .readTimeout(Duration.ofSeconds(3))
            .quiesceAfter(Duration.ofSeconds(world.isEnabled("quiescence", 0.75) ? 2 : 3_600))
            .snapshotEveryEntries(world.isEnabled("snapshots", 0.5) ? 15 : 10_000)
            .keepEntries(random.nextInt(6))
            .build();
    world.onLoggedFailure(this::checkLogged);
  }

  /**
   * Fails the run for a logged exception, unless a fault of a disk or archive, an old version, an outdated directory or a killed
   * process explains it.
   */
  private void checkLogged(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException
          || cause instanceof InvalidConfigException
          || cause instanceof ProcessKilled
          || (cause instanceof DataCorruptionException && hasFlippedBits)
          || (Directory.isOutdated(cause)
              && sites.stream().anyMatch(site -> !site.damage.replaced.isEmpty()))) {
        return;
      }
    }
    world.fail(failure);
  }

  List<Host> hosts() {
    return sites.stream().flatMap(site -> site.hosts.stream()).toList();
  }

  Optional<Site> siteOf(long cluster) {
    return sites.stream().filter(site -> site.cluster == cluster).findAny();
  }

  /** Returns one of the two clusters at random: the first in five of six calls. */
  Site anySite() {
    return sites.get(oneIn(6) ? 1 : 0);
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns a random subset, which contains each element with a chance of one half. */
  <T> List<T> some(List<T> choices) {
    return choices.stream().filter(choice -> oneIn(2)).toList();
  }

  /** Returns a random duration. Its upper bound is, with equal chances, 1, 4 or 16 seconds. */
  long someNanos() {
    return random.nextLong(World.SECOND << (2 * random.nextInt(3)));
  }

  /** Runs an action at random times until {@code end}. */
  void repeat(long end, long meanPauseNanos, Runnable action) {
    long pause = random.nextLong(2 * meanPauseNanos);
    if (world.now() + pause < end) {
      world.after(
          pause,
          () -> {
            action.run();
            repeat(end, meanPauseNanos, action);
          });
    }
  }

  void note(Object source, String text) {
    world.trace().note(source.toString(), text);
  }

  /** Fails the run unless the condition holds, even if the caller would swallow an exception. */
  void check(boolean condition, String property, Supplier<String> explanation) {
    if (!condition) {
      world.fail(new PropertyViolation(property, explanation.get()));
    }
  }

  void await(BooleanSupplier condition, long nanos, String property, Supplier<String> explanation) {
    if (!world.await(condition, nanos)) {
      throw world.fail(new PropertyViolation(property, explanation.get()));
    }
  }
}
