package io.balsa.raft.server.host;

import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.server.metadata.Coverage;
import io.balsa.raft.server.wire.ClusterWire.GroupEnd;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets the leader of a deleted group upload its last commands before it stops, and reports where each replica has ended. Used on
 * the lane of the {@link HostAgent}.
 */
final class FinalUploads {
  /** How long an archive that fails, or a host that is silent, can delay the end of a deleted group's leader. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private static final class Ending {
    final RaftNode<?> node;
    final Optional<Archiver> archiver;
    final boolean hasCaughtUp;
    final long deadlineNanos;
    CompletableFuture<?> flush = CompletableFuture.completedFuture(null);

    Ending(RaftNode<?> node, Optional<Archiver> archiver, boolean hasCaughtUp, long deadlineNanos) {
      this.node = node;
      this.archiver = archiver;
      this.hasCaughtUp = hasCaughtUp;
      this.deadlineNanos = deadlineNanos;
    }
  }

  private final ServerContext server;
  private final LongFunction<Optional<Archiver>> archivers;
  private final Map<Long, Ending> endings = new ConcurrentHashMap<>();

  FinalUploads(ServerContext server, LongFunction<Optional<Archiver>> archivers) {
    this.server = server;
    this.archivers = archivers;
  }

  /** Returns whether this replica runs only for its last uploads, and must not serve clients. Thread-safe. */
  boolean isEnding(RaftNode<?> node) {
    Ending ending = endings.isEmpty() ? null : endings.get(node.status().group().value());
    return ending != null && ending.node.equals(node);
  }

  /**
   * Returns whether the group is deleted, but its replica must go on running. The leader also waits for the other hosts, which forward
   * commands to it until they have stopped.
   */
  boolean delays(GroupRecord group, @Nullable Replica replica, Runnable wakeAgent) {
    if (group.getState() == GroupRecord.State.LIVE
        || (replica == null && !group.getHoldersList().contains(server.name()))) {
      endings.remove(group.getId());
      return false;
    } else if (replica == null
        || replica.node().isEmpty()
        || server.settings().archives().isEmpty()) {
      return false;
    }
    long now = server.runtime().nanoTime();
    Ending ending =
        endings.computeIfAbsent(
            group.getId(),
            id ->
                new Ending(
                    replica.node().orElseThrow(),
                    archivers.apply(id),
                    replica.hasCaughtUp(),
                    now + PATIENCE.toNanos()));
    Archiver archiver = ending.archiver.filter(own -> own.status().isActive()).orElse(null);
    if (archiver == null || !replica.isRunning() || now - ending.deadlineNanos >= 0) {
      return false;
    }
    boolean isUploaded = archiver.archivedIndex() >= ending.node.lastCommandIndex();
    if (!isUploaded && ending.flush.isDone()) {
      ending.flush = archiver.flush().thenRun(wakeAgent);
    }
    return !isUploaded
        || (replica.status().isLeader() && !group.getHoldersList().equals(List.of(server.name())));
  }

  /** Returns the deleted group's record with the end of this host's replica, which has stopped. */
  GroupRecord withEnd(GroupRecord group) {
    Ending ending = endings.get(group.getId());
    if (ending == null || ending.node.status().lastIndex() == 0) {
      return group;
    }
    GroupEnd end = Coverage.endOf(group);
    long lastCommand = ending.node.lastCommandIndex();
    // Until it has caught up, a replica hasn't applied all that it acknowledged before its start.
    long bound = ending.hasCaughtUp ? lastCommand : ending.node.status().lastIndex();
    long archived = ending.archiver.map(Archiver::archivedIndex).orElse(0L);
    return group.toBuilder()
        .setEnd(
            end.toBuilder()
                .addHosts(server.name())
                .setLastCommand(Math.max(end.getLastCommand(), lastCommand))
                .setBound(Math.max(end.getBound(), bound))
                .setArchived(Math.max(end.getArchived(), archived)))
        .build();
  }
}
