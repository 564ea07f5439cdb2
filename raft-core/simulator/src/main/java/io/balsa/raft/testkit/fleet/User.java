package io.balsa.raft.testkit.fleet;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Sends commands and queries through a client or a server, and checks that they see all that was acknowledged before. */
final class User {
  private static final int PENDING_MAX = 3;
  private static final int WATCHERS_MAX = 4;

  private final Fleet fleet;
  private final Histories histories;
  private final Client client;
  private final boolean losesResponses;

  /**
   * The longest sequence of commands that the client has seen in each {@link Era} (a group's history between restores or
   * recoveries).
   */
  private final Map<Era, Chain> seen = new HashMap<>();

  private final List<Watcher> watchers = new ArrayList<>();
  private int pending;

  User(Fleet fleet, Client client) {
    this.fleet = fleet;
    this.histories = fleet.histories;
    this.client = client;
    this.losesResponses = fleet.world.isEnabled("lost-responses", 0.15);
  }

  Site site() {
    return client.site;
  }

  void act() {
    String name = fleet.pick(GroupCalls.NAMES);
    String group = site().groups.mayExist(name) ? name : "x";
    if (fleet.oneIn(watchers.size() < WATCHERS_MAX ? 2 : 10)) {
      client.process.spawn(() -> watch(group));
    }
    Host host = fleet.pick(site().hosts);
    if (fleet.oneIn(5) && host.cluster() == site().cluster) {
      host.server()
          .ifPresent(server ->
              host.process()
                  .ifPresent(process ->
                      process.spawn(() -> {
                        var _ = propose(server, process, group);
                      })));
    } else if (pending < PENDING_MAX) {
      pending++;
      client.process.spawn(() -> {
        ReadMode mode = fleet.oneIn(2) ? ReadMode.LOCAL : ReadMode.LINEARIZABLE;
        while (fleet.oneIn(4)) {
          var _ = propose(client.raft, client.process, group);
        }
        var call =
            fleet.oneIn(3) ? query(group, mode) : propose(client.raft, client.process, group);
        var _ = call.thenRun(() -> pending--);
      });
      if (losesResponses && fleet.oneIn(6)) {
        fleet.world.after(fleet.random.nextLong(3 * World.MILLI), this::disconnect);
      }
    }
  }

  /** Subscribes to the group's events. First closes a random subscription if the maximum number is reached. */
  private void watch(String group) {
    if (watchers.size() == WATCHERS_MAX) {
      watchers.remove(fleet.random.nextInt(WATCHERS_MAX)).close();
    }
    Watcher watcher = new Watcher(fleet, client, group);
    watcher.start();
    watchers.add(watcher);
  }

  /** Disconnects the client for longer than a short session's TTL, but not until its pending calls time out. */
  private void disconnect() {
    fleet.note("net", "cuts off " + client.process);
    fleet.network.cut(
        LinkSets.between(
            List.of(client.process.host()),
            site().hosts.stream().map(host -> host.address).toList()),
        fleet.random.nextLong(4 * World.SECOND, 7 * World.SECOND));
  }

  /**
   * Proposes a new command, and checks its result. The future completes with the {@link Era} that has answered, or empty after a
   * failure.
   */
  private CompletableFuture<Optional<Era>> propose(
      RaftService service, SimProcess process, String group) {
    Command command =
        histories.newCommand(service, site(), group, fleet.oneIn(2) ? site().release : 1);
    if (fleet.oneIn(8)) {
      histories.owners.markAsTake(command);
    }
    Map<Era, Chain> before = acknowledged();
    return service
        .group(group)
        .propose(command.encode())
        .handle((result, failure) -> {
          if (failure != null) {
            fleet.world.check(() -> onFailure(process, command, failure));
            return Optional.empty();
          }
          Chain chain = fleet.chain(result.getLong(0));
          fleet.world.reached("COMMAND_ACKNOWLEDGED");
          fleet.check(
              chain.last.equals(command),
              "ExactlyOnce",
              () -> command + " has received the result of " + chain.last);
          return see(process, histories.origin(chain), chain, before);
        });
  }

  private void onFailure(SimProcess process, Command command, Throwable failure) {
    if (process.isAlive()
        && (!(failure instanceof SessionException ended) || !ended.mayBeApplied())) {
      fleet.check(
          failure instanceof SessionException,
          "KnownFailure",
          () -> command + " fails with " + failure);
      histories.onNoEffect(command);
    }
  }

  private CompletableFuture<Optional<Era>> query(String group, ReadMode mode) {
    Map<Era, Chain> before = mode == ReadMode.LOCAL ? new HashMap<>(seen) : acknowledged();
    return client
        .raft
        .group(group)
        .query(mode, Bytes.EMPTY)
        .handle((result, failure) -> {
          fleet.check(
              failure == null || failure instanceof ReadFailedException,
              "KnownFailure",
              () -> "a query fails with " + failure);
          return failure != null
              ? Optional.empty()
              : see(
                  client.process,
                  histories.eras().get((int) result.getLong(8)),
                  fleet.chain(result.getLong(0)),
                  before);
        });
  }

  private Map<Era, Chain> acknowledged() {
    return histories.eras().stream().collect(Collectors.toMap(era -> era, era -> era.acknowledged));
  }

  private Optional<Era> see(SimProcess process, Era era, Chain chain, Map<Era, Chain> before) {
    Chain least = before.getOrDefault(era, Chain.EMPTY);
    fleet.check(
        chain.startsWith(least),
        "AcknowledgedStays",
        () -> "%s sees %s in %s, after %s".formatted(process, chain, era, least));
    fleet.check(
        chain.length == 0 || chain.last.cluster() == site().cluster,
        "OwnCluster",
        () -> process + " sees the state of another cluster");
    era.acknowledged = era.acknowledged.orLonger(chain);
    if (process == client.process) {
      seen.merge(era, chain, Chain::orLonger);
    }
    return Optional.of(era);
  }

  /**
   * Checks that each group of a ready cluster commits a command, in the history of its latest restore or recovery ({@link Era}).
   * Blocks.
   */
  void useOnceMore(List<String> live) {
    for (String group : GroupCalls.NAMES) {
      if (live.contains(group)) {
        Optional<Era> last = Optional.empty();
        List<String> failures = new ArrayList<>();
        // Try up to three times, because the first command may fail if its session has ended.
        for (int attempt = 0; attempt < 3 && last.isEmpty(); attempt++) {
          Command command = histories.newCommand(client.raft, site(), group, 1);
          var proposal =
              client
                  .raft
                  .group(group)
                  .propose(command.encode())
                  .handle((result, thrown) -> Optional.ofNullable(thrown));
          Optional<Throwable> failure = fleet.world.join(proposal);
          if (failure.isEmpty()) {
            last = fleet.world.join(query(group, ReadMode.LINEARIZABLE));
          }
          failures.add(failure.map(Throwable::toString).orElse("the query has failed"));
        }
        fleet.check(
            last.isPresent(),
            "Serves",
            () -> client.process + " can't use " + group + " of the ready cluster: " + failures);
        last.ifPresent(this::checkIsLatest);
        last.ifPresent(era -> histories.owners.checkOnce(client, group));
      }
    }
    List.copyOf(watchers).forEach(watcher -> watcher.awaitAll(live));
  }

  private void checkIsLatest(Era serving) {
    for (Era era : histories.eras()) {
      boolean isLater = era.group == serving.group && era.epoch > serving.epoch;
      fleet.check(
          !isLater || site().damage.lastAt > era.beganAt,
          "RecoveryStays",
          () -> serving + " serves instead of " + era);
    }
  }
}
