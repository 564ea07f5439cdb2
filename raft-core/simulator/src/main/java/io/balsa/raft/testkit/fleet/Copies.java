package io.balsa.raft.testkit.fleet;

import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** Runs copies of some directories at another site, beside their originals, until they serve as a cluster of their own. */
final class Copies {
  private enum Declared {
    NOTHING,
    MOVE,
    FORK
  }

  private final Fleet fleet;
  private final Site original;
  private final Site site;
  private final Declared declared;

  Copies(Site original, String name) {
    this.original = original;
    fleet = original.fleet;
    site = new Site(fleet, name, IntStream.rangeClosed(1, 5));
    site.replicas = original.replicas;
    declared = fleet.pick(List.of(Declared.values()));
  }

  /** Copies the directories of these hosts to another site, and runs the copies. Blocks. */
  void run(List<Host> sources) {
    site.commands.addAll(original.commands);
    site.requests.inherit(original.requests);
    site.answers.inherit(original.answers);
    site.excuses.inherit(original.excuses);
    for (Host source : original.hosts) {
      if (sources.contains(source) && source.member().isPresent() && !source.hasWrongVolume()) {
        copy(source, site.hosts.get(original.hosts.indexOf(source)));
      } else {
        site.excuses.onHarm(source.name);
      }
    }
    site.hosts.removeIf(host -> !host.isOn);
    fleet.note("op", "starts " + site.hosts + ", and declares " + declared);
    if (site.hosts.isEmpty()) {
      return;
    } else if (fleet.oneIn(4)) {
      startDamaged();
    } else {
      startIntact();
    }
    site.hosts.forEach(host -> host.stop(World.FOREVER));
  }

  private void copy(Host source, Host copy) {
    String former = source.endpoint;
    copy.isOn = true;
    copy.directory = source.directory.copy(fleet.world);
    copy.declaration =
        switch (declared) {
          case NOTHING -> builder -> {};
          case MOVE -> builder -> builder.movedFrom(former);
          case FORK -> builder -> builder.forkedFrom(former, site.name);
        };
  }

  private void start() {
    site.hosts.forEach(Host::restart);
    fleet.check(
        fleet.world.await(
            () ->
                site.hosts.stream()
                    .allMatch(copy -> copy.server().isPresent() || copy.error.isPresent()),
            2 * fleet.timeout.toNanos()),
        "Termination",
        () -> "the start of a copy doesn't end");
  }

  private void startDamaged() {
    Host copy = fleet.pick(site.hosts);
    Path identity =
        copy.disk().flipBit(Directory.ROOT.resolve("log/identity")::equals).orElseThrow();
    start();
    fleet.check(
        copy.server().isEmpty() && copy.disk().files().exists(identity),
        "CopyStarts",
        () -> "the damaged " + copy + " was repaired");
    fleet.world.reached("DAMAGED_COPY_REFUSED");
  }

  private void startIntact() {
    start();
    for (Host copy : site.hosts) {
      Declared seen =
          copy.server()
              .map(server ->
                  server.identity().cluster() == original.cluster ? Declared.MOVE : Declared.FORK)
              .orElse(Declared.NOTHING);
      fleet.check(
          seen == declared,
          "CopyStarts",
          () -> "%s acts on %s, not on %s. %s".formatted(copy, seen, declared, copy.error));
    }
    new Installation(site).settle();
    fleet.world.reached("COPY_SERVES");
  }
}
