package io.balsa.raft.testkit.machine;

import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The simulated world, network and settings that the machines of a run share. */
public class Datacenter {
  public static final long ELECTION_NANOS = 750 * World.MILLI;

  public final World world;
  public final SplittableRandom random;
  public final SimNetwork network;
  public final RaftConfig config;
  public final Duration retention;
  public final boolean keepsFewEvents;
  public final Duration sessionTtl;

  public Datacenter(World world) {
    this(world, world.random("datacenter"));
  }

  protected Datacenter(World world, SimNetwork.Quality links, RaftConfig config) {
    this(world, world.random("datacenter"), links, config);
  }

  private Datacenter(World world, SplittableRandom random) {
    this(world, random, drawLinks(world), drawConfig(world, random));
  }

  private Datacenter(
      World world, SplittableRandom random, SimNetwork.Quality links, RaftConfig config) {
    this.world = world;
    this.random = random;
    this.config = config;
    network = new SimNetwork(world, links);
    retention = Duration.ofSeconds(world.isEnabled("short-retention", 0.5) ? 5 : 3_600);
    sessionTtl = Duration.ofSeconds(world.isEnabled("short-sessions", 0.3) ? 3 : 60);
    keepsFewEvents = world.isEnabled("few-events", 0.3);
  }

  private static SimNetwork.Quality drawLinks(World world) {
    SimNetwork.Quality drawn = SimNetwork.Quality.random(world, World.MILLI);
    return new SimNetwork.Quality(
        drawn.delayNanos(),
        drawn.reorders(),
        drawn.drop() / 4,
        drawn.duplicate(),
        drawn.longDelay() / 4,
        drawn.longDelayNanos());
  }

  private static RaftConfig drawConfig(World world, SplittableRandom random) {
    return RaftConfig.builder()
        .electionTimeout(Duration.ofNanos(ELECTION_NANOS))
        .heartbeatInterval(Duration.ofNanos(ELECTION_NANOS / 5))
        .proposalTimeout(Duration.ofSeconds(3))
        .readTimeout(Duration.ofSeconds(3))
        .quiesceAfter(Duration.ofSeconds(world.isEnabled("quiescence", 0.75) ? 2 : 3_600))
        .snapshotEveryEntries(world.isEnabled("snapshots", 0.5) ? 15 : 10_000)
        .keepEntries(random.nextInt(6))
        .build();
  }

  public boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  public <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns a random subset, which contains each element with a chance of one half. */
  public <T> List<T> some(List<T> choices) {
    return choices.stream().filter(choice -> oneIn(2)).toList();
  }

  /** Returns a random duration. Its upper bound is, with equal chances, 1, 4 or 16 seconds. */
  public long someNanos() {
    return random.nextLong(World.SECOND << (2 * random.nextInt(3)));
  }

  /** Runs an action at random times until {@code end}. */
  public void repeat(long end, long meanPauseNanos, Runnable action) {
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

  public void note(Object source, String text) {
    world.trace().note(source.toString(), text);
  }

  /** Fails the run unless the condition holds, even if the caller would swallow an exception. */
  public void check(boolean condition, String property, Supplier<String> explanation) {
    if (!condition) {
      world.fail(new PropertyViolation(property, explanation.get()));
    }
  }

  public void await(
      BooleanSupplier condition, long nanos, String property, Supplier<String> explanation) {
    if (!world.await(condition, nanos)) {
      throw world.fail(new PropertyViolation(property, explanation.get()));
    }
  }
}
