package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/** Mixes up the directories and addresses of single hosts, mostly for a while. Unlike the {@link Mistakes}, these rarely excuse a loss. */
final class Mixups {
  private final Fleet fleet;
  private final List<Runnable> kinds = new ArrayList<>();

  /** For each host whose directory or address is currently swapped, the action that swaps it back. */
  private final Map<Host, Runnable> undo = new LinkedHashMap<>();

  /** The directory that each host had before it got an empty one. */
  private final Map<Host, Directory> earlier = new LinkedHashMap<>();

  private final boolean losesMajorities;
  private boolean hasEnded;
  private boolean hasFlippedBits;

  Mixups(Fleet fleet) {
    this.fleet = fleet;
    losesMajorities = fleet.world.isEnabled("reckless-losses", 0.25);
    offer("emptied-directories", 0.7, this::emptyDirectory);
    offer("flipped-bits", 0.3, () -> anyHost().filter(this::mayLose).ifPresent(this::flipBit));
    offer("earlier-directories", 0.4, this::returnEarlierDirectory);
    offer("swapped-directories", 0.4, this::swapDirectories);
    offer("copied-directories", 0.2, this::copyDirectory);
    offer("reused-addresses", 0.4, this::swapAddresses);
  }

  private void offer(String name, double share, Runnable kind) {
    if (fleet.world.isEnabled(name, share)) {
      kinds.add(kind);
    }
  }

  void make() {
    if (!kinds.isEmpty()) {
      fleet.pick(kinds).run();
    }
  }

  /** Returns whether the mixups, or a host with an old version, explain a logged exception. */
  boolean explains(Throwable logged) {
    return switch (logged) {
      case InvalidConfigException _ -> true;
      case DataCorruptionException.RolledBack _, DataCorruptionException.Outvoted _ ->
          hasFlippedBits || fleet.sites.stream().anyMatch(site -> !site.damage.replaced.isEmpty());
      case DataCorruptionException _ -> hasFlippedBits;
      default -> false;
    };
  }

  boolean isInPlace(Host host) {
    return !undo.containsKey(host);
  }

  private Optional<Host> anyHost() {
    return Optional.of(fleet.pick(fleet.anySite().hosts)).filter(this::isInPlace);
  }

  /**
   * Returns another host, usually the one with the same name at the other site. A configured list of hosts, or a witness, would
   * also configure the other site's cluster, so in such runs, directories and addresses stay at their site.
   */
  private Optional<Host> partnerOf(Host host) {
    boolean mayCross =
        fleet.hosts().stream().allMatch(each -> each.site.wanted.isEmpty() && !each.isWitness);
    List<Host> others =
        (mayCross ? fleet.hosts() : host.site.hosts)
            .stream().filter(other -> other != host && isInPlace(other)).toList();
    return others.stream()
        .filter(other -> other.name.equals(host.name) && !fleet.oneIn(4))
        .findFirst()
        .or(() -> others.isEmpty() ? Optional.empty() : Optional.of(fleet.pick(others)));
  }

  private boolean mayLose(Host host) {
    return isInPlace(host)
        && ((losesMajorities && host.site.hosts.size() > 1) || host.site.damage.toleratesLoss());
  }

  private void emptyDirectory() {
    anyHost().filter(this::mayLose).ifPresent(this::emptyDirectory);
  }

  private void emptyDirectory(Host host) {
    if (host.site.damage.toleratesLoss()) {
      fleet.world.reached("MINORITY_OF_DISKS_LOST");
    }
    earlier.put(host, host.empty(fleet.someNanos() / 4));
  }

  /** Runs an action while a host has an empty directory, as if its disk weren't mounted. Does nothing if the host may not lose its data. */
  void withoutDirectory(Host host, Runnable action) {
    if (mayLose(host)) {
      emptyDirectory(host);
      action.run();
      if (!hasEnded && earlier.containsKey(host) && mayLose(host)) {
        returnEarlierDirectory(host);
      }
    }
  }

  /** Damages the log's identity, which all replicas need, or one snapshot. The next start reads both. */
  private void flipBit(Host host) {
    Directory directory = host.directory;
    if (host.server().isEmpty() || host.cluster() != host.site.cluster) {
      return;
    }
    // Records which replicas their groups still need. A repair may discard a voter only after
    // another replica has seen its demotion.
    directory
        .replicas
        .values()
        .forEach(replica -> {
          replica.wasNeeded = replica.isRunning() && fleet.histories.isNeeded(replica);
          replica.keptLogs =
              Optional.of(directory.keptLogs()).filter(_ -> isMarkedAsDeleted(replica));
        });
    host.stop(0);
    host.site.damage.onLoss(host.name);
    hasFlippedBits = true;
    boolean mayHitSnapshot = !fleet.oneIn(3);
    host.diskToDamage()
        .flipBit(
            file -> mayHitSnapshot && file.toString().matches("/data/snapshots/\\d+\\.snapshot"))
        .or(() -> directory.disk.flipBit(Directory.ROOT.resolve("log/identity")::equals))
        .ifPresent(file -> fleet.note(host, "has a flipped bit in " + file));
  }

  private static boolean isMarkedAsDeleted(ChainMachine replica) {
    return replica.host.site.groups.deletions(replica.name) > 0
        && Leftovers.records(replica.directory).deleted().containsKey(replica.group);
  }

  /** Destroys all data of a host, which may stay down. */
  void destroy(Host host) {
    earlier.remove(host);
    host.empty(hasEnded ? 0 : 2 * fleet.someNanos());
  }

  private void returnEarlierDirectory() {
    earlier.keySet().stream()
        .filter(this::mayLose)
        .findFirst()
        .ifPresent(this::returnEarlierDirectory);
  }

  private void returnEarlierDirectory(Host host) {
    fleet.note(host, "gets its earlier directory");
    fleet.world.reached("EARLIER_DIRECTORY_RETURNED");
    host.site.damage.onLoss(host.name);
    earlier.put(host, host.mount(Objects.requireNonNull(earlier.get(host)), 0));
  }

  /**
   * Swaps the data directories of two hosts for a while. To its new host, a directory of the other site looks like one that an
   * earlier installation has left.
   */
  private void swapDirectories() {
    Optional<Host> one =
        Optional.of(fleet.pick(fleet.hosts()))
            .filter(host -> isInPlace(host) && !host.directory.owner.isEmpty());
    one.ifPresent(host ->
        partnerOf(host)
            .filter(other -> !other.directory.owner.isEmpty())
            .ifPresent(other ->
                forAWhile(
                    List.of(host, other), "swap directories", () -> host.swapDirectories(other))));
  }

  private void copyDirectory() {
    Host source = fleet.pick(fleet.hosts());
    anyHost()
        .filter(
            host -> !source.directory.owner.isEmpty() && !source.directory.owner.equals(host.name))
        .ifPresent(host -> {
          AtomicReference<Directory> spare =
              new AtomicReference<>(source.directory.copy(fleet.world));
          forAWhile(
              List.of(host),
              "swap with a copy of " + source,
              () -> spare.set(host.mount(Objects.requireNonNull(spare.get()), 0)));
        });
  }

  private void swapAddresses() {
    Host host = fleet.pick(fleet.hosts());
    partnerOf(host)
        .filter(other -> isInPlace(host))
        .ifPresent(other ->
            forAWhile(
                List.of(host, other),
                "swap addresses",
                () -> {
                  String address = host.address;
                  host.address = other.address;
                  other.address = address;
                  for (Host moved : List.of(host, other)) {
                    moved.stop(0);
                    moved.hasLeftHome = true;
                  }
                }));
  }

  /** @param swap undoes itself if it runs again */
  private void forAWhile(List<Host> hosts, String description, Runnable swap) {
    fleet.note("op", hosts + " " + description);
    swap.run();
    AtomicBoolean isUndone = new AtomicBoolean();
    Runnable back =
        () -> {
          if (!isUndone.getAndSet(true)) {
            fleet.note("op", hosts + " " + description + " again");
            hosts.forEach(undo::remove);
            swap.run();
          }
        };
    hosts.forEach(host -> undo.put(host, back));
    fleet.world.after(World.SECOND + fleet.someNanos(), back);
  }

  void undoAll() {
    hasEnded = true;
    List.copyOf(undo.values()).forEach(Runnable::run);
  }
}
