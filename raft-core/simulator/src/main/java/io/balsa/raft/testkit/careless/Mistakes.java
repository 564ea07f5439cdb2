package io.balsa.raft.testkit.careless;

import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Makes an operator's mistakes with the data directories of any subset of the hosts, such as emptying, rolling back or swapping
 * them. The table in decision 85 lists the cases.
 */
final class Mistakes {
  enum Kind {
    EMPTIED(0.4),
    UNMOUNTED(0.2),
    DAMAGED(0.5),
    ROLLED_BACK(0.8),
    SWAPPED(0.15),
    FOREIGN(0.1),
    MOVED(0.35),
    COPIED(0.25);

    /** The share of the runs that make this mistake. */
    private final double share;

    Kind(double share) {
      this.share = share;
    }
  }

  private record Image(
      MemoryDisk files, long cluster, long takenAt, Map<String, String> acknowledged) {}

  private final Site site;
  private final Lab lab;
  private final List<Kind> kinds;
  private final Map<String, List<Image>> images = new HashMap<>();
  private final Map<String, MemoryDisk> foreign = new HashMap<>();
  private char lastSite = 'A';

  Mistakes(Site site) {
    this.site = site;
    World world = site.lab.world;
    lab = site.lab;
    kinds =
        Stream.of(Kind.values())
            .filter(kind ->
                world.isEnabled(kind.name().toLowerCase(Locale.ROOT).replace('_', '-'), kind.share))
            .toList();
  }

  boolean needsForeignDirectories() {
    return kinds.contains(Kind.FOREIGN);
  }

  /** Copies the disks of a cluster that is about to be replaced, so that a later mistake can give hosts another cluster's data. */
  void keepForeignDirectories() {
    site.running().forEach(machine -> foreign.put(machine.name, machine.own.copy()));
  }

  void takeImages(List<Machine> machines) {
    for (Machine machine : machines) {
      if (kinds.contains(Kind.ROLLED_BACK)
          && machine.member().isPresent()
          && machine.mounted == machine.own) {
        images
            .computeIfAbsent(machine.name, name -> new ArrayList<>())
            .add(
                new Image(
                    machine.own.copy(),
                    site.cluster,
                    lab.world.now(),
                    site.answers.acknowledged(machine)));
      }
    }
  }

  /** @param isAlone whether all hosts have all commands, and nothing else happens until they serve again */
  void make(boolean isAlone) {
    if (kinds.isEmpty()) {
      return;
    }
    Kind kind = lab.pick(kinds);
    List<Machine> victims = lab.subset(site.running());
    int all = site.running().size();
    lab.world.reached(
        kind
            + (victims.size() == all
                ? "_ALL"
                : 2 * victims.size() < all ? "_MINORITY" : "_MAJORITY"));
    lab.note("op", kind + " " + victims);
    switch (kind) {
      case EMPTIED ->
          victims.forEach(machine -> empty(machine, isAlone && victims.size() == 1 && all > 2));
      case UNMOUNTED -> victims.forEach(this::unmount);
      case DAMAGED -> victims.forEach(this::damage);
      case ROLLED_BACK -> rollBack(victims, isAlone);
      case SWAPPED -> victims.forEach(this::mountDirectoryOfOtherHost);
      case FOREIGN ->
          victims.forEach(machine ->
              Optional.ofNullable(foreign.get(machine.name))
                  .ifPresent(files -> mount(machine, files)));
      case MOVED -> victims.forEach(this::move);
      case COPIED -> new Copies(site, String.valueOf(++lastSite)).run(victims);
    }
  }

  private void restart(Machine machine) {
    machine.restartAfter(lab.oneIn(2) ? 0 : lab.someNanos() / 2);
  }

  private void empty(Machine machine, boolean isOnlyHarm) {
    machine.empty();
    machine.refills = lab.oneIn(2);
    machine.mustWait = isOnlyHarm && !machine.refills;
    restart(machine);
  }

  private void unmount(Machine machine) {
    machine.refills = false;
    site.excuses.onHarm(machine.name); // A learner is refilled without the setting.
    mount(machine, new MemoryDisk());
  }

  private void mountDirectoryOfOtherHost(Machine machine) {
    List<Machine> others =
        site.running().stream()
            .filter(other -> other != machine && other.member().isPresent())
            .toList();
    if (!others.isEmpty()) {
      mount(machine, lab.pick(others).mounted.copy());
    }
  }

  private void mount(Machine machine, MemoryDisk files) {
    machine.mounted.heal();
    machine.mounted = new SimDisk(lab.world, machine.endpoint);
    machine.mounted.restore(files);
    restart(machine);
  }

  /** Flips a bit in the log or a snapshot, or deletes such a file, or the whole log. */
  private void damage(Machine machine) {
    MemoryDisk disk = machine.own.files();
    String names =
        lab.pick(
            List.of(
                "log/(identity|store)",
                "log/.*wal",
                "snapshots/.*snapshot",
                "snapshots/.*snapshot"));
    List<Path> files =
        disk.files().stream().filter(file -> file.toString().matches("/data/" + names)).toList();
    restart(machine);
    site.excuses.onHarm(machine.name);
    if (files.isEmpty()) {
      lab.note(machine, "loses its log");
      disk.files().stream().filter(file -> file.startsWith("/data/log")).forEach(disk::remove);
      return;
    }
    Path file = lab.pick(files);
    if (lab.oneIn(3)) {
      lab.note(machine, "loses " + file);
      disk.remove(file);
    } else if (disk.flipBit(file, lab.random)) {
      lab.note(machine, "has a flipped bit in " + file);
    }
  }

  private void rollBack(List<Machine> victims, boolean isAlone) {
    boolean isHarmless =
        isAlone
            && site.excuses.isHarmlessRollback(
                victims.stream().map(machine -> machine.name).toList());
    List<Machine> harmed = new ArrayList<>();
    for (Machine machine : victims) {
      List<Image> own =
          images.getOrDefault(machine.name, List.of()).stream()
              .filter(image -> image.cluster() == site.cluster)
              .toList();
      if (!own.isEmpty()) {
        Image image = lab.pick(own);
        lab.note(machine, "returns to its image from " + image.takenAt() / World.MILLI + " ms");
        restart(machine);
        machine.own.restore(image.files());
        site.excuses.onHarm(machine.name);
        if (isHarmless) {
          lab.world.reached("HARMLESS_ROLLBACK");
        } else {
          site.excuses.onRollback(machine.name, image.acknowledged());
          harmed.add(machine);
        }
      }
    }
    site.onRollback(harmed);
  }

  private void move(Machine machine) {
    String former = machine.endpoint;
    machine.endpoint = machine.otherEndpoint();
    if (lab.oneIn(2)) {
      machine.declaration = builder -> builder.movedFrom(former);
    }
    restart(machine);
  }
}
