package io.balsa.raft.testkit.machine;

import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The faults of processes, disks and the network. */
public final class Faults {
  private final Datacenter center;
  private final List<Runnable> kinds = new ArrayList<>();
  private final Supplier<Target> targets;
  private final Supplier<List<SimProcess>> clients;

  /** The hosts of one cluster, and the addresses of its clients. */
  public record Target(List<Machine> hosts, List<String> clients) {}

  /** @param targets chooses a cluster for each fault */
  public Faults(Datacenter center, Supplier<Target> targets, Supplier<List<SimProcess>> clients) {
    this.targets = targets;
    this.clients = clients;
    this.center = center;
    offer("crashes", this::crashSome);
    offer("crashes-at-writes", this::crashSoon);
    offer("graceful-stops", this::stopGracefully);
    offer("pauses", this::pause);
    offer("stalled-agents", this::stallAgent);
    offer("partitions", this::partition);
    offer("late-links", this::delayLinks);
    offer("full-disks", this::fillDisk);
  }

  private void offer(String name, Runnable kind) {
    if (center.world.isEnabled(name, 0.5)) {
      kinds.add(kind);
    }
  }

  public void inject() {
    if (!kinds.isEmpty()) {
      center.pick(kinds).run();
    }
  }

  private Machine anyHost() {
    return center.pick(targets.get().hosts());
  }

  private void crashSome() {
    for (Machine host : center.oneIn(3) ? center.some(targets.get().hosts()) : List.of(anyHost())) {
      crash(host);
    }
  }

  /** Crashes a host before one of its next changes of a file. */
  public void crashSoon() {
    Machine host = anyHost();
    host.disk().beforeChange(center.random.nextInt(1, 30), () -> crash(host));
  }

  private void crash(Machine host) {
    if (host.process().isPresent()) {
      boolean losesPower = center.oneIn(2);
      center.note(host, losesPower ? "loses power" : "crashes");
      host.stop(center.someNanos() / 2);
      if (losesPower) {
        host.disk().losePower();
      }
    }
  }

  private void stopGracefully() {
    Machine host = anyHost();
    host.server()
        .ifPresent(server -> {
          SimProcess process = host.process().orElseThrow();
          center.note(host, "closes");
          process.spawn(() -> {
            server.close();
            center.world.join(server.stopped().exceptionally(failure -> null));
            process.crash();
          });
        });
  }

  private void pause() {
    long nanos = center.someNanos();
    Optional<SimProcess> process =
        center.oneIn(4) ? Optional.of(center.pick(clients.get())) : anyHost().process();
    process.ifPresent(paused -> {
      center.note(paused, "pauses for " + nanos / World.MILLI + " ms");
      paused.pause(nanos);
    });
  }

  /**
   * Stalls the thread with which a host follows the metadata. Its groups continue, while its view of the metadata ages and
   * requests wait.
   */
  private void stallAgent() {
    long nanos = center.someNanos();
    anyHost()
        .process()
        .ifPresent(process -> {
          center.note(process, "stalls its agent for " + nanos / World.MILLI + " ms");
          process.stall("balsa-agent", nanos);
        });
  }

  private void partition() {
    Target site = targets.get();
    List<String> all =
        Stream.concat(site.hosts().stream().map(host -> host.address), site.clients().stream())
            .toList();
    List<String> side = center.oneIn(2) ? center.some(all) : List.of(center.pick(all));
    long nanos = center.someNanos();
    center.note("net", "cuts off " + side + " for " + nanos / World.MILLI + " ms");
    center.network.cut(
        LinkSets.between(side, all.stream().filter(address -> !side.contains(address)).toList()),
        nanos);
  }

  /**
   * Delays one link, often from the first host, which usually leads the metadata group. The follower then sees each outdated
   * state of the metadata, while other groups move on.
   */
  private void delayLinks() {
    Target site = targets.get();
    Machine from = center.oneIn(2) ? site.hosts().get(0) : center.pick(site.hosts());
    Machine to = center.pick(site.hosts());
    long nanos = center.random.nextLong(3 * World.SECOND);
    center.note("net", "delays " + from + " to " + to + " by " + nanos / World.MILLI + " ms");
    center.network.delay(new Link(from.address, to.address), nanos, 4 * center.someNanos());
  }

  private void fillDisk() {
    Machine host = anyHost();
    center.note(host, "has a full disk");
    host.disk().fill(center.someNanos());
  }

  public void heal(List<? extends Machine> hosts) {
    center.network.healAll();
    center.network.setCalm(true);
    for (Machine host : hosts) {
      host.disk().heal();
      host.process().ifPresent(SimProcess::resume);
      host.release();
    }
  }
}
