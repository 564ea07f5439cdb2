package io.balsa.raft.testkit.world;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * The network between named hosts. It delays packets, and unless it is calm, also loses and duplicates them. Each
 * direction of a route can be cut or slowed down separately. {@link SimTransport} and {@link SimConnection} build on it.
 */
public final class SimNetwork {
  /** The maximum backlog of a slow link, in transmission time. Further packets are lost, as with a full send buffer. */
  public static final long BACKLOG_NANOS_MAX = World.SECOND;

  /**
   * The behaviour of all links.
   *
   * @param delayNanos a packet usually takes between 0.25 and 1.25 times as long
   * @param drop the share of lost packets
   * @param duplicate the share of duplicated packets
   * @param longDelay the share of packets that take up to {@code longDelayNanos}
   */
  public record Quality(
      long delayNanos,
      boolean reorders,
      double drop,
      double duplicate,
      double longDelay,
      long longDelayNanos) {

    /** Returns random rates of network faults. Each kind has its own switch, so that the shrinker can disable it. */
    public static Quality random(World world, long delayNanos) {
      SplittableRandom random = world.random("network quality");
      double drop = random.nextDouble() * (random.nextInt(4) == 0 ? 0.5 : 0.2);
      double duplicate = random.nextDouble() * 0.2;
      double longDelay = random.nextDouble() * 0.05;
      return new Quality(
          delayNanos,
          world.isEnabled("reorders", 0.5),
          world.isEnabled("drop", 0.5) ? drop : 0,
          world.isEnabled("duplicate", 0.5) ? duplicate : 0,
          world.isEnabled("delay", 0.5) ? longDelay : 0,
          random.nextLong(50, 5_000) * World.MILLI);
    }
  }

  private static final class LinkState {
    long cutUntil;
    long slowUntil;
    long bytesPerSecond;
    long busyUntil;
    long delayedUntil;
    long extraNanos;
    long lastArrival;
  }

  final World world;
  final SplittableRandom random;

  /** The transport that was last started on each host. */
  final Map<String, SimTransport> transports = new HashMap<>();

  private final Quality quality;
  private final Map<String, Map<String, LinkState>> links = new HashMap<>();
  private boolean isCalm = true;
  private boolean reorders;
  private long lossUntil;
  private double loss;
  private long emptyAt;

  /** Creates a network without random losses, duplicates or long delays. {@link #setCalm} enables them. */
  public SimNetwork(World world, Quality quality) {
    this.world = world;
    this.quality = quality;
    this.reorders = quality.reorders();
    this.random = world.random("network");
  }

  public Quality quality() {
    return quality;
  }

  private LinkState state(String from, String to) {
    return links
        .computeIfAbsent(from, host -> new HashMap<>())
        .computeIfAbsent(to, host -> new LinkState());
  }

  // Faults. Each lasts for the given time, which may be World.FOREVER.

  /** Turns the random losses, duplicates and long delays of the network's {@link Quality} off (true) or on (false). */
  public void setCalm(boolean calm) {
    isCalm = calm;
  }

  public boolean isCalm() {
    return isCalm;
  }

  /** Delivers the further packets of each link in their order. They don't wait for those in flight. */
  public void stopReordering() {
    if (reorders) {
      reorders = false;
      links.values().forEach(states -> states.values().forEach(link -> link.lastArrival = 0));
    }
  }

  /** Silently loses all packets on the links, and half of those in flight. */
  public void cut(List<Link> cut, long nanos) {
    for (Link link : cut) {
      LinkState state = state(link.from(), link.to());
      state.cutUntil = Math.max(state.cutUntil, world.now() + nanos);
    }
  }

  public boolean isCut(String from, String to) {
    return world.now() < state(from, to).cutUntil;
  }

  public void slowDown(Link link, long bytesPerSecond, long nanos) {
    LinkState state = state(link.from(), link.to());
    state.bytesPerSecond = bytesPerSecond;
    state.slowUntil = world.now() + nanos;
  }

  public void delay(Link link, long extraNanos, long nanos) {
    LinkState state = state(link.from(), link.to());
    state.extraNanos = extraNanos;
    state.delayedUntil = world.now() + nanos;
  }

  /** Loses this share of the packets on all links. */
  public void lose(double share, long nanos) {
    loss = share;
    lossUntil = world.now() + nanos;
  }

  /** Ends the faults of the matching links. */
  public void heal(Predicate<Link> matches) {
    links.forEach((from, states) ->
        states.forEach((to, state) -> {
          if (matches.test(new Link(from, to))) {
            state.cutUntil = 0;
            state.slowUntil = 0;
            state.delayedUntil = 0;
          }
        }));
  }

  /** Ends all injected faults. The random faults of the {@link Quality} continue; see {@link #setCalm}. */
  public void healAll() {
    heal(link -> true);
    lossUntil = 0;
  }

  // ---- Packets

  /**
   * Sends a packet, unless the sender has crashed. {@code arrival} runs never, once or twice, outside any process.
   *
   * @return false if the sender knows that nothing was sent, because its buffer is full
   */
  @CanIgnoreReturnValue
  public boolean send(SimProcess from, String to, long bytes, Runnable arrival) {
    LinkState link = state(from.host(), to);
    long now = world.now();
    if (!from.isAlive() || now < link.cutUntil) {
      return true;
    }
    if (now < link.slowUntil && link.busyUntil - now > BACKLOG_NANOS_MAX) {
      world.reached("BACKLOG_LOST");
      return false;
    }
    if (now < lossUntil ? random.nextDouble() < loss : happens(quality.drop())) {
      world.reached("DROP");
      return true;
    }
    long transitNanos = transitNanos(link, bytes);
    deliver(link, transitNanos, arrival);
    if (happens(quality.duplicate())) {
      world.reached("DUPLICATE");
      deliver(link, transitNanos, arrival);
    }
    return true;
  }

  private boolean happens(double share) {
    return !isCalm && share > 0 && random.nextDouble() < share;
  }

  /** Returns the time that the faults of a link add to the usual delay. */
  private long transitNanos(LinkState link, long bytes) {
    long now = world.now();
    long nanos = now < link.delayedUntil ? link.extraNanos : 0;
    if (now < link.slowUntil) {
      long sentAt = Math.max(now, link.busyUntil) + bytes * World.SECOND / link.bytesPerSecond;
      link.busyUntil = Math.min(sentAt, link.slowUntil);
      nanos += link.busyUntil - now;
    }
    return nanos;
  }

  /** Returns a random time that a small packet takes on this link. */
  public long delay(String from, String to) {
    return transitNanos(state(from, to), 0) + delay();
  }

  /** Returns a random time that a packet takes on a link without faults of its own. */
  public long delay() {
    if (happens(quality.longDelay())) {
      world.reached("LONG_DELAY");
      return random.nextLong(quality.longDelayNanos());
    }
    return quality.delayNanos() / 4 + random.nextLong(quality.delayNanos());
  }

  private void deliver(LinkState link, long transitNanos, Runnable arrival) {
    long at = world.now() + transitNanos + delay();
    if (at <= link.lastArrival && !reorders) {
      at = link.lastArrival + 1;
    } else if (at < link.lastArrival) {
      world.reached("REORDERED");
    }
    link.lastArrival = Math.max(link.lastArrival, at);
    emptyAt = Math.max(emptyAt, at);
    world.after(
        at - world.now(),
        () -> {
          if (world.now() >= link.cutUntil || random.nextBoolean()) {
            arrival.run();
          }
        });
  }

  /** Returns when all packets sent so far will have arrived. */
  public long emptyAt() {
    return emptyAt;
  }
}
