package io.balsa.raft.testkit.careless;

import java.nio.file.Path;
import java.util.List;

/** Runs copies of some directories at another site, beside their originals, until they serve as a cluster of their own. */
final class Copies {
  private enum Declared {
    NOTHING,
    MOVE,
    FORK
  }

  private final Lab lab;
  private final Site original;
  private final Site site;
  private final Declared declared;

  Copies(Site original, String name) {
    this.original = original;
    lab = original.lab;
    site = new Site(lab, name, 0);
    declared = lab.pick(List.of(Declared.values()));
  }

  /** Copies the directories of these machines to another site, and runs the copies. Blocks. */
  void run(List<Machine> sources) {
    site.inherited = lab.commands;
    site.answers.inherit(original.answers);
    site.excuses.inherit(original.excuses);
    for (Machine source : original.machines) {
      if (sources.contains(source) && source.member().isPresent() && source.mounted == source.own) {
        copy(source, site.machines.get(original.machines.indexOf(source)));
      } else {
        site.excuses.onHarm(source.name);
      }
    }
    site.machines.removeIf(machine -> !machine.isOn);
    lab.note("op", "starts " + site.machines + ", and declares " + declared);
    if (site.machines.isEmpty()) {
      return;
    } else if (lab.oneIn(4)) {
      startDamaged();
    } else {
      startIntact();
    }
    site.machines.forEach(Machine::stop);
  }

  private void copy(Machine source, Machine copy) {
    String former = source.endpoint;
    copy.isOn = true;
    copy.own.restore(source.own.copy());
    copy.declaration =
        switch (declared) {
          case NOTHING -> builder -> {};
          case MOVE -> builder -> builder.movedFrom(former);
          case FORK -> builder -> builder.forkedFrom(former, site.name);
        };
  }

  private void start() {
    site.machines.forEach(Machine::restart);
    lab.check(
        lab.world.await(
            () ->
                site.machines.stream()
                    .allMatch(copy -> copy.server().isPresent() || !copy.error.isEmpty()),
            2 * Lab.TIMEOUT.toNanos()),
        "Termination",
        () -> "the start of a copy doesn't end");
  }

  private void startDamaged() {
    Machine copy = lab.pick(site.machines);
    Path identity = copy.own.flipBit(Machine.DATA.resolve("log/identity")::equals).orElseThrow();
    start();
    lab.check(
        copy.server().isEmpty() && copy.own.files().exists(identity),
        "CopyStarts",
        () -> "the damaged " + copy + " was repaired");
    lab.world.reached("DAMAGED_COPY_REFUSED");
  }

  private void startIntact() {
    start();
    for (Machine copy : site.machines) {
      Declared seen =
          copy.server()
              .map(server ->
                  server.identity().cluster() == original.cluster ? Declared.MOVE : Declared.FORK)
              .orElse(Declared.NOTHING);
      lab.check(
          seen == declared,
          "CopyStarts",
          () -> "%s acts on %s, not on %s. %s".formatted(copy, seen, declared, copy.error));
    }
    new Operator(site).settle();
    lab.world.reached("COPY_SERVES");
  }
}
