package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.machine.Datacenter;
import io.balsa.raft.testkit.world.ProcessKilled;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A datacenter with the sites of a run, the states that their replicas have had, and the checkers that observe them. */
final class Fleet extends Datacenter {
  /** The sites between which directories and addresses can travel. Copies of a site aren't among them. */
  final List<Site> sites = new ArrayList<>();

  final List<Checker> checkers = new ArrayList<>();
  final Histories histories = new Histories(this);
  final ChangedRelease changedRelease = new ChangedRelease(this);

  /** The timeout of the servers. */
  final Duration timeout;

  /** The groups in the configuration of each server. */
  final List<String> declared;

  private final Map<Long, Chain> chains = new HashMap<>(Map.of(Chain.EMPTY.hash, Chain.EMPTY));
  private long commands;

  /** Draws the network and the settings that the example applications also run with. */
  Fleet(World world) {
    super(world);
    timeout = Duration.ofSeconds(8);
    declared = List.of("x");
  }

  Fleet(World world, SimNetwork.Quality links, RaftConfig config, List<String> declared) {
    super(world, links, config);
    timeout = config.electionTimeout().multipliedBy(4);
    this.declared = declared;
  }

  /** Fails the run for a logged exception, unless one of its causes is expected, an I/O error or a killed process. */
  void checkLogs(Predicate<Throwable> isExpected) {
    world.onLoggedFailure(failure -> {
      if (Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
          .noneMatch(isExpected.or(e -> e instanceof IOException || e instanceof ProcessKilled))) {
        world.fail(failure);
      }
    });
  }

  void tell(Consumer<Checker> event) {
    checkers.forEach(event);
  }

  Command newCommand(Site site, String group, int version) {
    site.commands.add(++commands);
    return new Command(site.cluster, group, commands, version);
  }

  /** Returns the state that follows, and remembers it for {@link #chain}. */
  Chain extend(Chain chain, Command command) {
    Chain next = chain.then(command);
    return chains.computeIfAbsent(next.hash, _ -> next);
  }

  Chain chain(long hash) {
    return findChain(hash).orElseThrow(() -> new AssertionError("no replica has had this state"));
  }

  Optional<Chain> findChain(long hash) {
    return Optional.ofNullable(chains.get(hash));
  }

  List<Host> hosts() {
    return sites.stream().flatMap(site -> site.hosts.stream()).toList();
  }

  Optional<Site> siteOf(long cluster) {
    return sites.stream().filter(site -> site.cluster == cluster).findAny();
  }

  /** Returns one of two sites at random: the first in five of six calls. */
  Site anySite() {
    return sites.get(oneIn(6) ? 1 : 0);
  }

  /** Returns a random, non-empty subset of the choices. All sizes are equally likely. */
  <T> List<T> subset(List<T> choices) {
    List<T> rest = new ArrayList<>(choices);
    for (int drops = random.nextInt(choices.size()); drops > 0; drops--) {
      rest.remove(random.nextInt(rest.size()));
    }
    return rest;
  }
}
