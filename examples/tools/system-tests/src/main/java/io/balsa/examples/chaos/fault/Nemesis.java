package io.balsa.examples.chaos.fault;

import io.balsa.examples.chaos.history.Recorder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** Injects faults, one or two at a time, and heals them. Injects each kind once before repeating any. */
public final class Nemesis {
  private static final int PAIR_ODDS = 5;

  /** The name of the phase without an active fault. This phase includes the recovery from the previous fault. */
  public static final String NO_FAULT = "no fault";

  private final FaultContext world;
  private final List<Fault> kinds;
  private final SplittableRandom random;
  private final Recorder recorder;
  private final Deque<Fault> queue = new ArrayDeque<>();
  private final Map<String, Integer> counts = new TreeMap<>();

  /** A fault and its injection. */
  private record Active(Fault fault, Fault.Injection strike) {}

  public Nemesis(FaultContext world, List<Fault> kinds, long seed, Recorder recorder) {
    this.world = world;
    this.kinds = List.copyOf(kinds);
    this.random = new SplittableRandom(seed);
    this.recorder = recorder;
  }

  /** Returns the number of injections by kind. */
  public Map<String, Integer> counts() {
    return new TreeMap<>(counts);
  }

  /** Injects faults for the given time and heals them. Fails if the cluster doesn't recover. */
  public void run(Duration time) {
    long start = System.nanoTime();
    while (System.nanoTime() - start < time.toNanos() && !world.cluster().isClosed()) {
      recorder.phase(NO_FAULT);
      world.pause(FaultContext.between(random, 500, 3_000));
      injectFaults();
    }
    recorder.phase(NO_FAULT);
  }

  private void injectFaults() {
    List<Active> active = new ArrayList<>();
    active.add(inject(nextFault()));
    boolean another = random.nextInt(PAIR_ODDS) == 0 && kinds.size() > 1;
    if (another && !active.get(0).fault().isExclusive()) {
      Fault second = nextFault();
      if (second.isExclusive()) {
        queue.addLast(second);
      } else {
        world.pause(FaultContext.between(random, 100, 1_000));
        active.add(inject(second));
      }
    }
    Duration hold =
        active.stream().map(each -> each.strike().hold()).max(Duration::compareTo).orElseThrow();
    world.pause(hold);
    active.forEach(each -> each.strike().heal().run());
    recorder.phase(NO_FAULT);
    world.restore();
    world.awaitProgress();
  }

  private Active inject(Fault fault) {
    recorder.phase(fault.name());
    Fault.Injection strike = fault.injector().inject(world, random.split());
    counts.merge(fault.name(), 1, Integer::sum);
    world.log(fault.name() + ": " + strike.what());
    return new Active(fault, strike);
  }

  /** Returns the next kind of fault. Skips kinds that can't be injected now, for example because of too few members. */
  private Fault nextFault() {
    while (true) {
      if (queue.isEmpty()) {
        queue.addAll(FaultContext.shuffled(random, kinds));
      }
      Fault next = queue.removeFirst();
      if (next.isPossible().test(world)) {
        return next;
      }
    }
  }
}
