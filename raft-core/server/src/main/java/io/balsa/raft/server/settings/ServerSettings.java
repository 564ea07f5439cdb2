package io.balsa.raft.server.settings;

import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryLocation.Relocation;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport.Client;
import io.balsa.raft.spi.Transport.Network;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The configuration of a server, as {@code RaftServer.Builder} describes it. Immutable.
 *
 * @param seeds includes this host and the wanted hosts
 * @param wantedHosts empty if an administrator adds and removes the hosts
 * @param machines the state machines of the declared groups
 * @param imported the declared groups that wait for an import
 * @param isPermitted decides on a request to a group, given the name of its caller
 * @param opener calls the factory of a state machine with its directory, which a simulation replaces
 */
public record ServerSettings(
    NodeId self,
    Path directory,
    SortedMap<NodeId, String> seeds,
    SortedMap<NodeId, String> wantedHosts,
    Relocation relocation,
    SortedMap<String, Function<Path, StateMachine<Bytes>>> machines,
    Set<String> imported,
    Optional<Factory> factory,
    BiFunction<Path, Function<Path, StateMachine<Bytes>>, StateMachine<Bytes>> opener,
    int replicas,
    boolean isWitness,
    boolean comparesReplicas,
    String zone,
    RaftConfig config,
    Duration timeout,
    Duration sessionTtl,
    Duration retention,
    long eventBytesMax,
    Network network,
    Disk disk,
    Function<Path, LogStore> logStores,
    Optional<Function<String, Archive>> archives,
    ArchiverConfig archiverConfig,
    Predicate<Client> isAdministrator,
    BiPredicate<Optional<String>, Request> isPermitted,
    BiConsumer<String, RaftNode<?>> onOpen) {
  /** Opens the state machines of the groups that aren't declared. */
  public record Factory(BiFunction<String, Path, StateMachine<Bytes>> machines, int version) {}

  public ServerSettings {
    seeds = Collections.unmodifiableSortedMap(new TreeMap<>(seeds));
    wantedHosts = Collections.unmodifiableSortedMap(new TreeMap<>(wantedHosts));
    imported = Set.copyOf(imported);
    machines = Collections.unmodifiableSortedMap(new TreeMap<>(machines));
    if (relocation.fork().isPresent()
        && !Collections.disjoint(relocation.formerEndpoints(), seeds.values())) {
      throw new InvalidConfigException(
          "the seeds of a fork must not contain an endpoint of its original "
              + relocation.formerEndpoints());
    } else if (relocation.fork().isPresent() && archives.isPresent()) {
      throw new InvalidConfigException(
          "a fork can't have an archive, because it would continue its original's timelines. Remove the archive, or restore the groups in a new cluster");
    }
  }

  public String endpoint() {
    return Objects.requireNonNull(seeds.get(self));
  }

  /**
   * Returns the application version of the state machines for undeclared groups. Empty on a witness, or without a factory for
   * them.
   */
  public OptionalInt factoryVersion() {
    return factory.isEmpty() || isWitness
        ? OptionalInt.empty()
        : OptionalInt.of(factory.get().version());
  }

  /** Returns the declared groups that the cluster creates by itself. */
  public List<String> automaticGroups() {
    return machines.keySet().stream().filter(name -> !imported.contains(name)).toList();
  }

  public boolean hasMachine(String name) {
    return machines.containsKey(name) || (factory.isPresent() && !GroupNames.isReserved(name));
  }

  public StateMachine<Bytes> newMachine(String name, Path state) {
    if (!hasMachine(name)) {
      throw new InvalidConfigException(
          "this host declares no group " + name + ". Upgrade it, or delete the group");
    }
    return opener.apply(
        state,
        machines.getOrDefault(name, path -> factory.orElseThrow().machines().apply(name, path)));
  }
}
