package io.balsa.raft.testkit.cluster;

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
final class Histories {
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

  private final TwoSites center;
  private final Map<Long, Chain> chains = new HashMap<>(Map.of(Chain.EMPTY.hash, Chain.EMPTY));
  private final Map<Long, Era> origins = new HashMap<>();
  private final Map<EraKey, Era> erasByKey = new HashMap<>();
  private final List<Era> eras = new ArrayList<>();
  private final Map<Name, Bearer> bearers = new HashMap<>();
  private final Map<Logged, Integer> versions = new HashMap<>();
  private final Set<Long> applied = new HashSet<>();
  private final Set<Long> withoutEffect = new HashSet<>();
  private final List<ChainMachine> replicas = new ArrayList<>();
  private final Map<Long, RaftService> callers = new HashMap<>();
  private long commands;

  final SessionOwners owners;

  Histories(TwoSites center) {
    this.center = center;
    this.owners = new SessionOwners(center);
  }

  /** Returns a new, unique command. The caller must propose it before asking for another one. */
  Command newCommand(RaftService caller, Site site, String group, int version) {
    callers.put(++commands, caller);
    return new Command(site.cluster, group, commands, version);
  }

  /** Returns a unique state for an import. */
  Chain newData(Site site, String group) {
    Chain data = Chain.EMPTY.then(new Command(site.cluster, group, ++commands, 1));
    chains.put(data.hash, data);
    return data;
  }

  /** Returns the last states of all replicas that have ever had data of a group. */
  List<Chain> statesOf(Site site, String group) {
    return replicas.stream()
        .map(replica -> replica.chain)
        .filter(chain -> chain.last.cluster() == site.cluster && chain.last.group().equals(group))
        .toList();
  }

  Chain chain(long hash) {
    return Objects.requireNonNull(chains.get(hash), "no replica has had this state");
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
                  eras.size(), replica.group, new EntryId(latest, 0).epoch(), center.world.now());
          eras.add(era);
          return era;
        });
  }

  /** @param before the replica that has last run in the same directory */
  void onOpen(ChainMachine replica, @Nullable ChainMachine before) {
    int known = eras.size();
    Era era = eraOf(replica, 0);
    Site site = center.siteOf(replica.host.cluster()).orElse(replica.host.site);
    if (era.number == known && era.epoch > 0) {
      center.note(replica.host, "begins " + era + ", " + replica.name);
      if (before == null || before.status().membership().voters().isEmpty()) {
        center.world.reached("GROUP_RESTORED");
        center.check(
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
            && before.keptLog.filter(before.directory::has).isEmpty()
            && before.status().persistedIndex() > 0
            && replica.status().lastIndex() == 0;
    // Tolerate an empty replica on a starting host if the group was deleted: a crash may have
    // interrupted the removal of its files.
    boolean mayBePurged =
        replica.host.server().isEmpty() && site.groups.deletions(replica.name) > 0;
    center.check(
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
  void onMembership(long group, NodeStatus seen) {
    for (ChainMachine closed : replicas) {
      if (closed.group == group
          && closed.wasNeeded
          && closed.directory.disk.files().exists(closed.state)) {
        NodeStatus own = closed.status();
        closed.wasNeeded =
            seen.membershipId().compareTo(own.membershipId()) <= 0
                || seen.membership().isVoter(own.self());
      }
    }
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
        center.check(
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
    center.world.reached("GROUP_RECOVERED");
    center.check(
        site.damage.recoveries > 0,
        "AnnouncedLoss",
        () -> survivor + " was recovered without a request");
    center.check(
        center.world.now() - survivor.leaderHeardAt > Datacenter.ELECTION_NANOS,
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

  Chain onApply(ChainMachine replica, Command command, EntryId id) {
    center.check(
        !replica.chain.contains(command),
        "ExactlyOnce",
        () -> replica + " applies " + command + " again");
    center.check(
        !withoutEffect.contains(command.number()),
        "ExactlyOnce",
        () -> replica + " applies " + command + ", whose client was told that it has no effect");
    RaftService caller = callers.get(command.number());
    center.check(
        !replica.chain.anyPrefix(chain ->
            chain.last.number() > command.number() && callers.get(chain.last.number()) == caller),
        "CallOrder",
        () -> replica + " applies " + command + " after a later call of its client");
    checkVersion(replica, new Logged(id, command));
    applied.add(command.number());
    Chain next = replica.chain.then(command);
    if (chains.putIfAbsent(next.hash, next) == null && replica.isRunning()) {
      origins.put(next.hash, eraOf(replica, id.term()));
      onNewCommand(replica, command);
    }
    return onRestore(replica, next.hash, id);
  }

  /**
   * Checks that all replicas, replays and restores see the same finalized version for a command, and at least the version that it
   * requires.
   */
  private void checkVersion(ChainMachine replica, Logged entry) {
    int seen = replica.finalizedVersion();
    int first = versions.computeIfAbsent(entry, any -> seen);
    center.check(
        seen == first && seen >= entry.command().version(),
        "SameVersion",
        () ->
            "%s applies %s at version %d, and the first replica at %d"
                .formatted(replica, entry, seen, first));
  }

  Chain onRestore(ChainMachine replica, long hash, EntryId through) {
    Chain chain = chain(hash);
    long cluster = replica.host.cluster();
    boolean isOwn =
        chain.length == 0
            || ((cluster == NO_CLUSTER || chain.last.cluster() == cluster)
                && chain.last.group().equals(replica.name));
    center.check(
        isOwn,
        "OwnCluster",
        () ->
            replica + " contains " + chain.last + ", which was meant for another cluster or group");
    center.check(
        chain.version <= replica.version(),
        "KnownVersion",
        () -> replica + " contains a command that its version doesn't know");
    if (replica.isRunning()) {
      extend(replica, eraOf(replica, through.term()), chain);
    }
    return chain;
  }

  private void extend(ChainMachine replica, Era era, Chain chain) {
    Chain longer = era.history.orLonger(chain);
    center.check(
        longer.startsWith(chain) && longer.startsWith(era.history),
        "OneHistory",
        () -> "%s has %s, but %s has %s".formatted(replica, chain, era, era.history));
    era.history = longer;
  }

  /** Checks that a name passes to another group only after a deletion, unless hosts were declared lost. */
  private void onNewCommand(ChainMachine replica, Command command) {
    center.world.reached(command.version() > 1 ? "NEW_COMMAND_APPLIED" : "COMMAND_APPLIED");
    Name name = new Name(command.cluster(), replica.name);
    Bearer before = bearers.computeIfAbsent(name, first -> new Bearer(replica.group, 0));
    if (before.group() != replica.group) {
      center.world.reached("GROUP_REPLACED");
      bearers.put(name, new Bearer(replica.group, before.changes() + 1));
      Site site = center.siteOf(command.cluster()).orElseThrow();
      center.check(
          before.changes() < site.groups.deletions(replica.name)
              || site.groups.mayHaveRival(replica.name),
          "OneGroupPerName",
          () -> replica + " takes the name from g" + before.group() + " without a deletion");
    }
  }

  void onNoEffect(Command command) {
    withoutEffect.add(command.number());
    center.check(
        !applied.contains(command.number()),
        "ExactlyOnce",
        () -> command + " was applied, but its client is told that it has no effect");
  }
}
