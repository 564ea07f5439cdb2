package io.balsa.raft.testkit.fleet;

import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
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
      Directory files, long cluster, long takenAt, Map<String, Chain> acknowledged) {}

  private final Site site;
  private final Fleet fleet;
  private final List<Kind> kinds;
  private final Map<String, List<Image>> images = new HashMap<>();
  private final Map<String, Directory> foreign = new HashMap<>();
  private char lastSite = 'A';

  Mistakes(Site site) {
    this.site = site;
    World world = site.fleet.world;
    fleet = site.fleet;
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
    site.running().forEach(host -> foreign.put(host.name, host.own().copy(fleet.world)));
  }

  void takeImages(List<Host> hosts) {
    for (Host host : hosts) {
      if (kinds.contains(Kind.ROLLED_BACK) && host.member().isPresent() && !host.hasWrongVolume()) {
        images
            .computeIfAbsent(host.name, name -> new ArrayList<>())
            .add(
                new Image(
                    host.own().copy(fleet.world),
                    site.cluster,
                    fleet.world.now(),
                    site.answers.acknowledged(host)));
      }
    }
  }

  /** @param isAlone whether all hosts have all commands, and nothing else happens until they serve again */
  void make(boolean isAlone) {
    if (kinds.isEmpty()) {
      return;
    }
    Kind kind = fleet.pick(kinds);
    List<Host> victims = fleet.subset(site.running());
    int all = site.running().size();
    fleet.world.reached(
        kind
            + (victims.size() == all
                ? "_ALL"
                : 2 * victims.size() < all ? "_MINORITY" : "_MAJORITY"));
    fleet.note("op", kind + " " + victims);
    switch (kind) {
      case EMPTIED ->
          victims.forEach(host -> empty(host, isAlone && victims.size() == 1 && all > 2));
      case UNMOUNTED -> victims.forEach(this::unmount);
      case DAMAGED -> victims.forEach(this::damage);
      case ROLLED_BACK -> rollBack(victims, isAlone);
      case SWAPPED -> victims.forEach(this::mountDirectoryOfOtherHost);
      case FOREIGN ->
          victims.forEach(host ->
              Optional.ofNullable(foreign.get(host.name)).ifPresent(files -> mount(host, files)));
      case MOVED -> victims.forEach(this::move);
      case COPIED -> new Copies(site, String.valueOf(++lastSite)).run(victims);
    }
  }

  /**
   * Rolls all hosts but one back while that one is down, and changes the cluster before it returns. It then has the only copy of some
   * commands, and hears of its replica's end before it hears any leader. Blocks.
   */
  void rollBackBehindOneHost(Consumer<Host> change) {
    Host absent = fleet.pick(site.running());
    fleet.note("op", "rolls back all but " + absent + ", which is down");
    fleet.world.reached("ROLLED_BACK_BEHIND_ONE_HOST");
    absent.stop(World.FOREVER);
    rollBack(site.running().stream().filter(host -> host != absent).toList(), false);
    fleet.world.sleep(6 * CarelessRun.ELECTION);
    change.accept(absent);
    fleet.world.sleep(fleet.someNanos() / 2);
    absent.restart();
  }

  boolean rollsBack() {
    return kinds.contains(Kind.ROLLED_BACK);
  }

  private void restart(Host host) {
    host.restartAfter(fleet.oneIn(2) ? 0 : fleet.someNanos() / 8);
  }

  private void empty(Host host, boolean isOnlyHarm) {
    host.empty(World.FOREVER);
    host.refills = fleet.oneIn(2);
    host.mustWait = isOnlyHarm && !host.refills;
    restart(host);
  }

  private void unmount(Host host) {
    host.refills = false;
    site.excuses.onHarm(host.name); // A learner is refilled without the setting.
    mount(host, new Directory(fleet.world, host.endpoint));
  }

  private void mountDirectoryOfOtherHost(Host host) {
    List<Host> others =
        site.running().stream()
            .filter(other -> other != host && other.member().isPresent())
            .toList();
    if (!others.isEmpty()) {
      mount(host, fleet.pick(others).directory);
    }
  }

  private void mount(Host host, Directory original) {
    host.mountByMistake(original.copy(fleet.world));
    restart(host);
  }

  /** Flips a bit in the log or a snapshot, or deletes such a file, or the whole log. */
  private void damage(Host host) {
    MemoryDisk disk = host.diskToDamage().files();
    String names =
        fleet.pick(
            List.of(
                "log/(identity|store)",
                "log/.*wal",
                "snapshots/.*snapshot",
                "snapshots/.*snapshot"));
    List<Path> files =
        disk.files().stream().filter(file -> file.toString().matches("/data/" + names)).toList();
    restart(host);
    site.excuses.onHarm(host.name);
    if (files.isEmpty()) {
      fleet.note(host, "loses its log");
      disk.files().stream().filter(file -> file.startsWith("/data/log")).forEach(disk::remove);
      return;
    }
    Path file = fleet.pick(files);
    if (fleet.oneIn(3)) {
      fleet.note(host, "loses " + file);
      disk.remove(file);
    } else if (disk.flipBit(file, fleet.random)) {
      fleet.note(host, "has a flipped bit in " + file);
    }
  }

  private void rollBack(List<Host> victims, boolean isAlone) {
    boolean isHarmless = isAlone && site.excuses.isHarmlessRollback(names(victims));
    List<Host> harmed = new ArrayList<>();
    for (Host host : victims) {
      List<Image> own =
          images.getOrDefault(host.name, List.of()).stream()
              .filter(image -> image.cluster() == site.cluster)
              .toList();
      if (!own.isEmpty()) {
        Image image = fleet.pick(own);
        fleet.note(host, "returns to its image from " + image.takenAt() / World.MILLI + " ms");
        restart(host);
        fleet.tell(Checker::beforeHarm);
        host.own().disk.restore(image.files().disk.copy());
        host.own().wasDamaged = image.files().wasDamaged;
        site.excuses.onHarm(host.name);
        if (isHarmless) {
          fleet.world.reached("HARMLESS_ROLLBACK");
        } else {
          site.excuses.onRollback(host.name, image.acknowledged());
          harmed.add(host);
        }
      }
    }
    site.excuses.onRollbacks(names(harmed), names(site.running()), site.answers.latest());
  }

  private static List<String> names(List<Host> hosts) {
    return hosts.stream().map(host -> host.name).toList();
  }

  private void move(Host host) {
    String former = host.endpoint;
    host.move();
    if (fleet.oneIn(2)) {
      host.declaration = builder -> builder.movedFrom(former);
    }
    restart(host);
  }
}
