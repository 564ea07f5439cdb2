package io.balsa.raft.testkit.fleet;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.testkit.machine.Datacenter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks the states of all replicas against each other, and against what the operator has asked for. */
final class Histories implements Checker {
  /**
   * The range of terms that counts as one {@link Era}. Recoveries that don't know of each other use different thousandths of an
   * epoch (decision 75).
   */
  private static final long TERMS_PER_ERA = EntryId.TERMS_PER_EPOCH / 1_000;

  private record EraKey(long group, long terms) {}

  private record Name(long cluster, String group) {}

  private record Logged(EntryId id, Command command) {}

  /**
   * The id of the group that currently uses a name, judged by the last new command, and how often the name has passed to another
   * group.
   */
  private record Bearer(long group, int changes) {}

  /** The states that replicas have captured or flushed. */
  final List<Chain> saved = new ArrayList<>();

  private final Fleet fleet;
  private final Set<Long> states = new HashSet<>();
  private final Map<Long, Era> origins = new HashMap<>();
  private final Map<EraKey, Era> erasByKey = new HashMap<>();
  private final List<Era> eras = new ArrayList<>();
  private final Map<Name, Bearer> bearers = new HashMap<>();
  private final Map<Logged, Integer> versions = new HashMap<>();
  private final Set<Long> applied = new HashSet<>();
  private final Set<Long> withoutEffect = new HashSet<>();
  private final List<ChainMachine> replicas = new ArrayList<>();
  private final Map<Long, RaftService> callers = new HashMap<>();

  final SessionOwners owners;

  Histories(Fleet fleet) {
    this.fleet = fleet;
    this.owners = new SessionOwners(fleet);
  }

  /** Returns a new, unique command. The caller must propose it before asking for another one. */
  Command newCommand(RaftService caller, Site site, String group, int version) {
    Command command = fleet.newCommand(site, group, version);
    callers.put(command.number(), caller);
    return command;
  }

  /** Returns the last states of all replicas that have ever had data of a group. */
  List<Chain> statesOf(Site site, String group) {
    return replicas.stream()
        .map(replica -> replica.chain)
        .filter(chain -> chain.last.cluster() == site.cluster && chain.last.group().equals(group))
        .toList();
  }

  /** Returns the {@link Era} (the period between restores or recoveries) in which a replica first reached this state. */
  Era origin(Chain chain) {
    return Objects.requireNonNull(origins.get(chain.hash));
  }

  List<Era> eras() {
    return eras;
  }

  /** @param term the term of an entry that the replica has, which its status may not show yet */
  Era eraOf(ChainMachine replica, long term) {
    long latest = Math.max(term, replica.status().term());
    return erasByKey.computeIfAbsent(
        new EraKey(replica.group, latest / TERMS_PER_ERA),
        key -> {
          Era era =
              new Era(
                  eras.size(), replica.group, new EntryId(latest, 0).epoch(), fleet.world.now());
          eras.add(era);
          return era;
        });
  }

  @Override
  public void onOpen(ChainMachine replica, @Nullable ChainMachine before) {
    int known = eras.size();
    Era era = eraOf(replica, 0);
    Site site = fleet.siteOf(replica.host.cluster()).orElse(replica.host.site);
    if (era.number == known && era.epoch > 0) {
      fleet.note(replica.host, "begins " + era + ", " + replica.name);
      if (before == null || before.status().membership().voters().isEmpty()) {
        fleet.world.reached("GROUP_RESTORED");
        fleet.check(
            site.groups.wasRestored(replica.name),
            "AnnouncedLoss",
            () -> replica + " was restored without a request");
      } else {
        onRecovery(site, era, before);
      }
    }
    boolean hasLostData =
        before != null
            && before.wasNeeded
            && before.keptLogs.filter(count -> before.directory.keptLogs() > count).isEmpty()
            && before.status().persistedIndex() > 0
            && replica.status().lastIndex() == 0;
    // Tolerate an empty replica on a starting host if the group was deleted: a crash may have
    // interrupted the removal of its files.
    boolean mayBePurged =
        replica.host.server().isEmpty() && site.groups.deletions(replica.name) > 0;
    fleet.check(
        !hasLostData || mayBePurged || !site.damage.named.isEmpty(),
        "VoterKeepsData",
        () -> replica + " was deleted while it was a voter");
    checkFormerGroupHasStopped(site, replica);
    replicas.add(replica);
    extend(replica, era, replica.chain);
  }

  /**
   * Marks closed replicas as no longer needed if a newer membership has removed them from the voters. Their hosts may then delete
   * them.
   */
  @Override
  public void onStatus(ChainMachine replica, NodeStatus seen) {
    for (ChainMachine closed : replicas) {
      if (closed.group == replica.group
          && closed.wasNeeded
          && closed.directory.disk.files().exists(closed.state)) {
        NodeStatus own = closed.status();
        closed.wasNeeded =
            seen.membershipId().compareTo(own.membershipId()) <= 0
                || seen.membership().isVoter(own.self());
      }
    }
  }

  @Override
  public void onSave(ChainMachine replica) {
    saved.add(replica.chain);
  }

  @Override
  public void onClose(ChainMachine replica) {
    replica.wasNeeded = replica.isRunning() && isNeeded(replica);
  }

  private void checkFormerGroupHasStopped(Site site, ChainMachine replica) {
    if (!site.groups.mayHaveRival(replica.name)) {
      for (ChainMachine other : replicas) {
        boolean isRival =
            other.group != replica.group
                && other.name.equals(replica.name)
                && other.isRunning()
                && other.host.cluster() == site.cluster
                && replica.host.cluster() == site.cluster;
        fleet.check(
            !isRival || !isNeeded(other) || !isNeeded(replica),
            "OneGroupPerName",
            () -> replica + " votes while " + other + " does");
      }
    }
  }

  /**
   * Returns whether subscribers of this group may legitimately miss events: the name has had several histories, or a replica has
   * loaded its state instead of applying each command.
   */
  boolean mayLackEvents(Site site, String name) {
    List<ChainMachine> named =
        replicas.stream()
            .filter(replica -> replica.name.equals(name))
            .filter(replica -> !HostIdentity.areForeign(replica.directory.cluster, site.cluster))
            .toList();
    return named.stream().anyMatch(replica -> replica.wasLoaded)
        || eras.stream()
                .filter(era -> named.stream().anyMatch(replica -> replica.group == era.group))
                .count()
            > 1;
  }

  boolean isNeeded(ChainMachine replica) {
    NodeStatus own = replica.status();
    return own.membership().isVoter(own.self())
        && replicas.stream()
            .noneMatch(other ->
                other.group == replica.group
                    && other.status().membershipId().compareTo(own.membershipId()) > 0);
  }

  /**
   * Checks that a recovery was legitimate, and sets the history that must survive it: all that was applied by the survivor, or by
   * another voter that wasn't named as lost.
   */
  private void onRecovery(Site site, Era era, ChainMachine survivor) {
    fleet.world.reached("GROUP_RECOVERED");
    fleet.check(
        site.requests.has("recover"),
        "AnnouncedLoss",
        () -> survivor + " was recovered without a request");
    fleet.check(
        fleet.world.now() - survivor.leaderHeardAt > Datacenter.ELECTION_NANOS,
        "NoRecoveryDespiteLeader",
        () -> survivor + " was recovered, but has just heard a leader");
    era.history = survivor.chain;
    for (Host host : site.hosts) {
      ChainMachine other = host.directory.replicas.get(era.group);
      boolean wasAsked =
          !site.damage.named.contains(host.name)
              && !host.hasLeftHome
              && survivor.status().membership().isVoter(NodeId.of(host.name));
      if (wasAsked && other != null && other.isRunning() && eraOf(other, 0) == eraOf(survivor, 0)) {
        era.history = era.history.orLonger(other.beforeRecovery);
      }
    }
    era.acknowledged = era.history;
  }

  @Override
  public void onApply(ChainMachine replica, Chain next, EntryId id) {
    Command command = next.last;
    fleet.check(
        !replica.chain.contains(command),
        "ExactlyOnce",
        () -> replica + " applies " + command + " again");
    fleet.check(
        !withoutEffect.contains(command.number()),
        "ExactlyOnce",
        () -> replica + " applies " + command + ", whose client was told that it has no effect");
    RaftService caller = callers.get(command.number());
    fleet.check(
        !replica.chain.anyPrefix(chain ->
            chain.last.number() > command.number() && callers.get(chain.last.number()) == caller),
        "CallOrder",
        () -> replica + " applies " + command + " after a later call of its client");
    checkVersion(replica, new Logged(id, command));
    applied.add(command.number());
    if (states.add(next.hash) && replica.isRunning()) {
      origins.put(next.hash, eraOf(replica, id.term()));
      onNewCommand(replica, command);
    }
    onRestore(replica, next, id);
  }

  /**
   * Checks that all replicas, replays and restores see the same finalized version for a command, and at least the version that it
   * requires.
   */
  private void checkVersion(ChainMachine replica, Logged entry) {
    int seen = replica.finalizedVersion();
    int first = versions.computeIfAbsent(entry, any -> seen);
    fleet.check(
        seen == first && seen >= entry.command().version(),
        "SameVersion",
        () ->
            "%s applies %s at version %d, and the first replica at %d"
                .formatted(replica, entry, seen, first));
  }

  @Override
  public void onRestore(ChainMachine replica, Chain chain, EntryId through) {
    long cluster = replica.host.cluster();
    boolean isOwn =
        chain.length == 0
            || ((cluster == NO_CLUSTER || chain.last.cluster() == cluster)
                && chain.last.group().equals(replica.name));
    fleet.check(
        isOwn,
        "OwnCluster",
        () ->
            replica + " contains " + chain.last + ", which was meant for another cluster or group");
    fleet.check(
        chain.version <= replica.version(),
        "KnownVersion",
        () -> replica + " contains a command that its version doesn't know");
    if (replica.isRunning()) {
      extend(replica, eraOf(replica, through.term()), chain);
    }
  }

  private void extend(ChainMachine replica, Era era, Chain chain) {
    Chain longer = era.history.orLonger(chain);
    fleet.check(
        longer.startsWith(chain) && longer.startsWith(era.history),
        "OneHistory",
        () -> "%s has %s, but %s has %s".formatted(replica, chain, era, era.history));
    era.history = longer;
  }

  /** Checks that a name passes to another group only after a deletion, unless hosts were declared lost. */
  private void onNewCommand(ChainMachine replica, Command command) {
    fleet.world.reached(command.version() > 1 ? "NEW_COMMAND_APPLIED" : "COMMAND_APPLIED");
    Name name = new Name(command.cluster(), replica.name);
    Bearer before = bearers.computeIfAbsent(name, first -> new Bearer(replica.group, 0));
    if (before.group() != replica.group) {
      fleet.world.reached("GROUP_REPLACED");
      bearers.put(name, new Bearer(replica.group, before.changes() + 1));
      Site site = fleet.siteOf(command.cluster()).orElseThrow();
      fleet.check(
          before.changes() < site.groups.deletions(replica.name)
              || site.groups.mayHaveRival(replica.name),
          "OneGroupPerName",
          () -> replica + " takes the name from g" + before.group() + " without a deletion");
    }
  }

  void onNoEffect(Command command) {
    withoutEffect.add(command.number());
    fleet.check(
        !applied.contains(command.number()),
        "ExactlyOnce",
        () -> command + " was applied, but its client is told that it has no effect");
  }
}
