package io.balsa.examples.chaos.fault;

import static io.balsa.examples.chaos.fault.Fault.fault;

import io.balsa.examples.chaos.fault.Fault.Injection;
import io.balsa.examples.chaos.fault.Fault.Injector;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.link.LinkConditions;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** Network faults between members. Stateless. */
final class LinkFaults {
  private static final Duration HOLD_MAX = Duration.ofSeconds(10);

  private LinkFaults() {}

  static List<Fault> all() {
    return List.of(
        onLinks("partition", "a network partition into two groups", LinkFaults::partition),
        onLinks(
            "isolate-leader",
            "the leader is disconnected from all other members",
            LinkFaults::isolate),
        onLinks("one-way", "a member can only send, or only receive", LinkFaults::oneWay),
        onLinks("bridge", "two groups connected only through one member", LinkFaults::bridge),
        onLinks("ring", "each member reaches only its two neighbours", LinkFaults::ring),
        onLinks("slow", "links with a delay of 50 to 1,500 ms", LinkFaults::slow),
        onLinks("throttle", "links limited to 2 to 64 KB/s", LinkFaults::throttle),
        onLinks("reset", "links whose connections are reset repeatedly", LinkFaults::reset),
        onLinks("flip", "links that flip bits", LinkFaults::flip),
        onLinks("flap", "a link that fails and recovers ten times a second", LinkFaults::flap),
        onLinks("stall", "proxies stop forwarding on their open connections", LinkFaults::stall));
  }

  private static Fault onLinks(String name, String meaning, Injector injector) {
    return fault(name, meaning, injector)
        .needing("at least two members", world -> world.members().size() >= 2);
  }

  private static Injection injection(
      FaultContext world, SplittableRandom random, String description) {
    boolean lost = random.nextBoolean();
    return new Injection(
        description + (lost ? ", bytes in flight are lost" : ", bytes in flight are delayed"),
        FaultContext.between(random, 500, HOLD_MAX.toMillis()),
        () -> {
          if (lost) {
            world.links().healWithResets();
          } else {
            world.links().heal();
          }
        });
  }

  private static Injection partition(FaultContext world, SplittableRandom random) {
    List<String> names = FaultContext.shuffled(random, world.names());
    int size = random.nextInt(1, names.size());
    List<String> side = names.subList(0, size);
    List<String> other = names.subList(size, names.size());
    world.links().separate(side, other);
    return injection(world, random, side + " | " + other);
  }

  private static Injection isolate(FaultContext world, SplittableRandom random) {
    ClusterMember leader = world.leader().orElse(world.members().get(0));
    List<String> others = world.names().stream().filter(n -> !n.equals(leader.name())).toList();
    world.links().separate(List.of(leader.name()), others);
    return injection(world, random, leader.name());
  }

  private static Injection oneWay(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    boolean receiveFails = random.nextBoolean();
    String description = world.text(victim) + (receiveFails ? " can't receive" : " can't send");
    for (String other : world.names()) {
      if (!other.equals(victim.name())) {
        String from = receiveFails ? other : victim.name();
        String to = receiveFails ? victim.name() : other;
        world.links().set(from, to, LinkConditions.CUT);
      }
    }
    return injection(world, random, description);
  }

  private static Injection bridge(FaultContext world, SplittableRandom random) {
    List<String> names = FaultContext.shuffled(random, world.names());
    List<String> others = names.subList(1, names.size());
    int half = Math.max(1, others.size() / 2);
    List<String> side = others.subList(0, half);
    List<String> other = others.subList(half, others.size());
    world.links().separate(side, other);
    return injection(world, random, side + " | " + names.get(0) + " reaches both | " + other);
  }

  private static Injection ring(FaultContext world, SplittableRandom random) {
    List<String> names = FaultContext.shuffled(random, world.names());
    int size = names.size();
    for (int i = 0; i < size; i++) {
      for (int j = i + 1; j < size; j++) {
        boolean neighbours = j - i == 1 || i == 0 && j == size - 1 && size > 3;
        if (!neighbours) {
          world.links().setBoth(names.get(i), names.get(j), LinkConditions.CUT);
        }
      }
    }
    return injection(world, random, String.join("-", names));
  }

  private static Injection slow(FaultContext world, SplittableRandom random) {
    Duration delay = FaultContext.between(random, 50, 1_500);
    return onLinksOf(world, random, LinkConditions.slow(delay), delay.toMillis() + " ms");
  }

  private static Injection throttle(FaultContext world, SplittableRandom random) {
    long bytes = 1_024L << random.nextInt(1, 7);
    return onLinksOf(world, random, LinkConditions.throttled(bytes), bytes + " B/s");
  }

  private static Injection reset(FaultContext world, SplittableRandom random) {
    double chance = 0.01 + 0.2 * random.nextDouble();
    return onLinksOf(
        world,
        random,
        LinkConditions.resetting(chance),
        String.format("with probability %.2f", chance));
  }

  private static Injection flip(FaultContext world, SplittableRandom random) {
    double chance = 0.01 + 0.1 * random.nextDouble();
    return onLinksOf(
        world,
        random,
        LinkConditions.flipping(chance),
        String.format("with probability %.2f", chance));
  }

  /** Applies the conditions either to the links of one member or to all links. */
  private static Injection onLinksOf(
      FaultContext world, SplittableRandom random, LinkConditions conditions, String how) {
    boolean everywhere = random.nextInt(3) == 0;
    ClusterMember victim = world.victim(random);
    for (String one : world.names()) {
      for (String other : world.names()) {
        boolean affected = everywhere || one.equals(victim.name()) || other.equals(victim.name());
        if (affected && !one.equals(other)) {
          world.links().set(one, other, conditions);
        }
      }
    }
    return injection(
        world, random, (everywhere ? "all links" : "links of " + world.text(victim)) + ", " + how);
  }

  /** Stalls the open connections of one member or of all. These connections never recover, so the members must open new ones. */
  private static Injection stall(FaultContext world, SplittableRandom random) {
    List<String> names =
        random.nextBoolean() ? world.names() : List.of(world.victim(random).name());
    world.links().stall(names);
    return new Injection(
        "connections of " + names, FaultContext.between(random, 1_000, 5_000), () -> {});
  }

  private static Injection flap(FaultContext world, SplittableRandom random) {
    List<String> names = FaultContext.shuffled(random, world.names());
    int times = random.nextInt(10, 40);
    for (int i = 0; i < times; i++) {
      world.links().setBoth(names.get(0), names.get(1), LinkConditions.CUT);
      world.pause(FaultContext.between(random, 20, 100));
      world.links().healWithResets();
      world.pause(FaultContext.between(random, 20, 100));
    }
    return new Injection(names.get(0) + "-" + names.get(1) + ", " + times + " times");
  }
}
