package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Writes and reads through all hosts of a site, and checks that the responses come from one sequence of commands. The sequence may
 * be replaced only if a mistake of the operator explains that; see {@link Excuses}.
 */
final class Answers {
  /** How long the hosts must be connected before they must have noticed a split brain: two quorums with different memberships. */
  static final long CONTACT = 15 * CarelessRun.ELECTION;

  /** The time at which the latest network partition ended, or a time in the far future while it lasts. */
  long partitionedUntil;

  private final Fleet fleet;
  private final Site site;
  private final Excuses excuses;

  /** For each group, the longest sequence of commands that a client has received from its current history. */
  private final Map<String, Chain> latest = new TreeMap<>();

  /** How often each group has switched to a history that lacks acknowledged commands. */
  private final Map<String, Integer> changes = new TreeMap<>();

  Answers(Site site) {
    this.site = site;
    fleet = site.fleet;
    excuses = site.excuses;
  }

  /**
   * Returns the acknowledged commands of each group, as seen from this host. If a split brain has put its replica on another
   * history than the latest response, returns the replica's own commands.
   */
  Map<String, Chain> acknowledged(Host host) {
    Map<String, Chain> acknowledged = new TreeMap<>(latest);
    acknowledged.replaceAll((group, known) -> {
      Chain own = host.replica(group).map(replica -> replica.chain).orElse(Chain.EMPTY);
      if (own.startsWith(known)) {
        return known;
      }
      Chain kept = excuses.keptBy(host.name, group, known);
      return kept.startsWith(own) ? kept : own;
    });
    return acknowledged;
  }

  /** Returns the acknowledged commands of each group's current history. */
  Map<String, Chain> latest() {
    return Map.copyOf(latest);
  }

  void inherit(Answers original) {
    latest.putAll(original.latest);
    partitionedUntil = original.partitionedUntil;
  }

  /** Proposes a new command through the client within a server. The future has the resulting history, or is empty after a failure. */
  CompletableFuture<Optional<Chain>> write(Host host, String group) {
    RaftServer server = host.member().orElse(null);
    if (server == null) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    Command command = fleet.newCommand(site, group, 1);
    return ask(
        host,
        group,
        () ->
            server
                .group(group)
                .propose(command.encode())
                .thenApply(result -> {
                  Chain chain = fleet.chain(result.getLong(0));
                  fleet.check(
                      chain.last.equals(command),
                      "OwnResult",
                      () -> "%s receives %s on %s".formatted(command, chain, host));
                  return chain;
                }));
  }

  /** Starts a linearizable read on each replica of a group. Returns the answers by host. */
  SortedMap<String, CompletableFuture<Optional<Chain>>> read(String group) {
    SortedMap<String, CompletableFuture<Optional<Chain>>> reads = new TreeMap<>();
    for (Host host : site.running()) {
      host.replica(group)
          .filter(ChainMachine::serves)
          .ifPresent(replica -> reads.put(host.name, ask(host, group, () -> read(replica))));
    }
    return reads;
  }

  private CompletableFuture<Chain> read(ChainMachine replica) {
    return replica
        .read()
        .thenApply(chain -> {
          fleet.check(
              !replica.host.mustWait,
              "EmptyDirectoryWaits",
              () -> replica.host + " was refilled without the setting");
          return chain;
        });
  }

  /** Makes a call in the host's process, and checks its answer. The future is empty after a failure or a crash. */
  private CompletableFuture<Optional<Chain>> ask(
      Host host, String group, Supplier<CompletableFuture<Chain>> call) {
    Chain before = latest.getOrDefault(group, Chain.EMPTY);
    int changesBefore = changes.getOrDefault(group, 0);
    SimProcess caller = host.process().orElseThrow();
    CompletableFuture<Optional<Chain>> answer = new CompletableFuture<>();
    caller.onCrash(() -> answer.complete(Optional.empty()));
    caller.spawn(() -> {
      var _ = call.get().handle((result, _) -> answer.complete(Optional.ofNullable(result)));
    });
    return answer.thenApply(history -> {
      // If the group has switched to another history during the call, the response may come from
      // either.
      if (history.isPresent() && changes.getOrDefault(group, 0) == changesBefore) {
        onAnswer(host, group, before, history.get());
      }
      return history;
    });
  }

  private void onAnswer(Host host, String group, Chain before, Chain history) {
    Chain known = latest.getOrDefault(group, Chain.EMPTY);
    if (history.startsWith(known)) {
      latest.put(group, history);
    } else if (!history.startsWith(before) || !known.startsWith(history)) {
      String finding = "%s answers %s for %s, after %s".formatted(host, history, group, known);
      fleet.note("check", finding);
      fleet.world.reached("HISTORY_CHANGED");
      fleet.check(excuses.explainsLoss(group, known, history), "AcknowledgedStays", () -> finding);
      fleet.check(excuses.takeChange(group, haveHostsMet()), "OneHistory", () -> finding);
      latest.put(group, history);
      changes.merge(group, 1, Integer::sum);
    }
  }

  private boolean haveHostsMet() {
    long since = fleet.world.now() - CONTACT;
    return partitionedUntil <= since
        && site.running().stream().allMatch(host -> host.isReachableSince(since));
  }

  /**
   * Writes through all hosts of a ready cluster, and returns what has failed. Each replica that answers must then have all these
   * commands, whatever mistakes came before. Blocks.
   */
  Optional<String> useAllHosts(String group, List<String> places) {
    List<Optional<Chain>> written =
        joinAll(site.running().stream().map(host -> write(host, group)).toList());
    if (written.stream().anyMatch(Optional::isEmpty)) {
      return Optional.of("a host can't write to " + group);
    }
    var reads = read(group);
    for (Optional<Chain> read : joinAll(reads.values())) {
      fleet.check(
          read.isEmpty()
              || written.stream().flatMap(Optional::stream).allMatch(read.get()::startsWith),
          "ReadyMeansOneHistory",
          () -> "%s answers %s after %s".formatted(group, read, written));
    }
    reads.values().removeIf(read -> read.join().isEmpty());
    return reads.keySet().containsAll(places)
        ? Optional.empty()
        : Optional.of("only " + reads.keySet() + " can read " + group);
  }

  private <T> List<T> joinAll(Collection<CompletableFuture<T>> calls) {
    fleet.world.join(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)));
    return calls.stream().map(CompletableFuture::join).toList();
  }
}
