package io.balsa.raft.testkit.careless;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.ProcessKilled;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The simulated world, network and settings that all parts of a run with a careless operator share. */
final class Lab {
  static final long ELECTION = 500 * World.MILLI;
  static final Duration TIMEOUT = Duration.ofNanos(4 * ELECTION);

  final World world;
  final SplittableRandom random;
  final SimNetwork network;
  final RaftConfig config;
  final List<String> groups;

  /** The number of commands so far, in the original cluster and its copies together. */
  int commands;

  /** The time at which the latest network partition ended, or a time in the far future while it lasts. */
  long partitionedUntil;

  Lab(World world) {
    this.world = world;
    random = world.random("lab");
    network =
        new SimNetwork(
            world,
            new SimNetwork.Quality(
                World.MILLI, world.isEnabled("reorders", 0.3), 0, 0, 0, World.SECOND));
    groups = world.isEnabled("two-groups", 0.2) ? List.of("x", "y") : List.of("x");
    config =
        RaftConfig.builder()
            .electionTimeout(Duration.ofNanos(ELECTION))
            .heartbeatInterval(Duration.ofNanos(ELECTION / 5))
            .proposalTimeout(TIMEOUT.dividedBy(2))
            .readTimeout(TIMEOUT.dividedBy(2))
            .quiesceAfter(Duration.ofSeconds(world.isEnabled("quiescence", 0.75) ? 1 : 3_600))
            .snapshotEveryEntries(
                world.isEnabled("snapshots", 0.6) ? random.nextInt(4, 16) : 10_000)
            .keepEntries(random.nextInt(4))
            .build();
    world.onLoggedFailure(this::checkLogged);
  }

  /** Fails the run for a logged exception, unless damaged files, an I/O error or a killed process have caused it. */
  private void checkLogged(Throwable failure) {
    if (Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .noneMatch(cause ->
            cause instanceof DataCorruptionException
                || cause instanceof IOException
                || cause instanceof ProcessKilled)) {
      world.fail(failure);
    }
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns a random, non-empty subset of the choices. All sizes are equally likely. */
  <T> List<T> subset(List<T> choices) {
    List<T> rest = new ArrayList<>(choices);
    for (int drops = random.nextInt(choices.size()); drops > 0; drops--) {
      rest.remove(random.nextInt(rest.size()));
    }
    return rest;
  }

  /** Returns a random duration. Its upper bound is, with equal chances, half an election timeout, two, or eight. */
  long someNanos() {
    return random.nextLong((ELECTION / 2) << (2 * random.nextInt(3)));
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
}
