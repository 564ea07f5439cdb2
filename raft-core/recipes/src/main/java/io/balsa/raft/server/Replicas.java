package io.balsa.raft.server;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The replicas of a server, with their state machines and directories. Changes block, and must not overlap. */
final class Replicas<R> {
  private static final Logger log = LoggerFactory.getLogger(Replicas.class);

  record Replica<R>(RaftNode<SessionResult<R>> node, StateMachine<R> machine) {}

  final RaftHost host;
  final Map<GroupId, Replica<R>> open = new ConcurrentSkipListMap<>();
  final Set<GroupId> unopened = new ConcurrentSkipListSet<>();

  /** The groups that no longer exist anywhere. A tombstone can't tell, because a move also leaves one. */
  final Set<GroupId> deleted = new ConcurrentSkipListSet<>();

  private final RaftServer.Builder<R> settings;
  private final ClientService clients;

  Replicas(RaftServer.Builder<R> settings, RaftHost host, ClientService clients) {
    this.settings = settings;
    this.host = host;
    this.clients = clients;
  }

  /** Finishes interrupted deletions, and opens the stored and the initial groups. */
  void start() {
    onDisk(
        settings.directory.resolve("deleted"),
        marks -> {
          settings.disk.createDirectories(marks);
          settings.disk.list(marks).stream()
              .filter(name -> name.matches("g\\d+"))
              .forEach(name -> deleted.add(GroupId.of(Long.parseLong(name.substring(1)))));
        });
    deleted.stream().filter(Predicate.not(host.deletedGroups()::contains)).forEach(this::delete);
    Map<GroupId, Membership> groups = new TreeMap<>(settings.initialGroups);
    host.groups().forEach(group -> groups.putIfAbsent(group, Membership.NONE));
    for (GroupId group : host.deletedGroups()) {
      groups.remove(group);
      deleteState(group);
    }
    for (var group : groups.entrySet()) {
      try {
        open(group.getKey(), group.getValue());
      } catch (RuntimeException e) {
        unopened.add(group.getKey());
        boolean isLocal = !(e instanceof NodeStoppedException) && !open.containsKey(group.getKey());
        if (!isLocal || unopened.size() == groups.size()) {
          throw e;
        }
        log.error(
            "{}: starting without {}, which can't be opened", settings.self, group.getKey(), e);
      }
    }
  }

  Stream<RaftNode<?>> nodes() {
    return open.values().stream().map(Replica::node);
  }

  void create(GroupId group, Membership initial) {
    initial.endpoints().values().forEach(settings.transport()::checkEndpoint);
    Replica<R> replica = open.get(group);
    // A crash during an earlier attempt can leave a replica without members.
    if (replica == null || replica.node().status().membership().voters().isEmpty()) {
      close(group);
      open(group, initial);
    }
  }

  /** Opens an empty replica, unless one exists, and lets the members connect. */
  void join(GroupId group, Membership current) {
    current.endpoints().forEach(settings.transport()::setEndpoint);
    if (!open.containsKey(group) && !deleted.contains(group)) {
      open(group, Membership.NONE);
    }
  }

  void deleteGroup(GroupId group) {
    onDisk(settings.directory.resolve("deleted/" + group), settings.disk::createDirectories);
    deleted.add(group);
    delete(group);
  }

  void deleteReplica(GroupId group, EntryId membershipMax) {
    requireNotNewer(group, membershipMax);
    delete(group);
  }

  private void delete(GroupId group) {
    host.deleteGroup(group);
    close(group);
    open.remove(group);
    unopened.remove(group);
    deleteState(group);
  }

  void recover(GroupId group, EntryId membershipMax) {
    requireNotNewer(group, membershipMax);
    log.warn(
        "{}: becoming the only voter of {}, as an administrator has requested",
        settings.self,
        group);
    close(group);
    StateMachine<R> machine = newMachine(group);
    try {
      host.makeOnlyVoter(
          group,
          machine instanceof DurableStateMachine<R> durable
              ? Optional.of(durable.lastApplied())
              : Optional.empty());
    } finally {
      closeMachine(machine);
      open(group, Membership.NONE);
    }
  }

  private void requireNotNewer(GroupId group, EntryId membershipMax) {
    Replica<R> replica = open.get(group);
    if (replica != null && replica.node().status().membershipId().compareTo(membershipMax) > 0) {
      throw new IllegalStateException("the membership has changed since the request was sent");
    }
  }

  private void open(GroupId group, Membership initial) {
    StateMachine<R> machine = newMachine(group);
    RaftNode<SessionResult<R>> node;
    try {
      node = host.createGroup(group, SessionStateMachine.of(machine, settings.codec), initial);
    } catch (RuntimeException e) {
      closeMachine(machine);
      throw e;
    }
    open.put(group, new Replica<>(node, machine));
    unopened.remove(group);
    settings.onOpen.accept(node);
    node.start();
    if (initial.isVoter(settings.self)) {
      node.bootstrap();
    }
    clients.add(node, settings.codec, settings.sessionLimits, node::query);
  }

  private StateMachine<R> newMachine(GroupId group) {
    if (host.deletedGroups().contains(group)) {
      deleteState(group); // An earlier attempt may have failed.
    }
    onDisk(directory(group), settings.disk::createDirectories);
    return settings.machines.apply(group, directory(group));
  }

  private void deleteState(GroupId group) {
    onDisk(
        directory(group),
        state -> {
          if (settings.disk.exists(state)) {
            settings.disk.deleteAll(state);
            settings.disk.force(settings.directory.resolve("state"));
          }
        });
  }

  private interface DiskStep {
    void run(Path path) throws IOException;
  }

  private static void onDisk(Path path, DiskStep step) {
    try {
      step.run(path);
    } catch (IOException e) {
      throw new StorageException("can't update " + path + ": " + e, e);
    }
  }

  private Path directory(GroupId group) {
    return settings.directory.resolve("state").resolve(group.toString());
  }

  /** The replica stays listed, as stopped: an administrator must not take it for lost. */
  private void close(GroupId group) {
    Replica<R> replica = open.get(group);
    if (replica != null) {
      replica.node().close();
      closeMachine(replica.machine());
    }
  }

  void close() {
    host.close();
    open.keySet().stream()
        .map(open::remove)
        .filter(Objects::nonNull)
        .forEach(replica -> closeMachine(replica.machine()));
  }

  private void closeMachine(StateMachine<R> machine) {
    try {
      if (machine instanceof AutoCloseable closeable) {
        closeable.close();
      }
    } catch (Exception e) {
      log.error("{}: failed to close a state machine", settings.self, e);
    }
  }
}
