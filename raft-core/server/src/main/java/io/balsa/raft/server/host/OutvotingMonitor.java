package io.balsa.raft.server.host;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Durably marks the replicas that were outvoted, so that no later deletion takes the only copy of their commands (decision 85). Has
 * its own lane, because the application's code can block the {@link HostAgent} or a stop until an operator kills the process.
 * Thread-safe.
 */
final class OutvotingMonitor {
  private static final Logger log = LoggerFactory.getLogger(OutvotingMonitor.class);

  private final String host;
  private final Map<Long, Replica> open;
  private final ReplicaFiles files;
  private final RaftRuntime.Lane lane;
  private final Duration interval;

  /** Whether the last attempt has failed. Used only on the lane. */
  private boolean isFailing;

  /** @param open a live view of the host's open replicas, by group id */
  OutvotingMonitor(ServerContext server, Map<Long, Replica> open, ReplicaFiles files) {
    this.host = server.name();
    this.open = open;
    this.files = files;
    this.lane = server.runtime().lane("balsa-agent");
    this.interval = server.electionTimeouts(1).dividedBy(2);
  }

  /**
   * Starts to check all replicas periodically. A continuation of {@link Replica#stopped} wouldn't be reliable: the application can
   * add a blocking one to the same future.
   */
  void start() {
    lane.repeat(interval, this::markAll);
  }

  /** Notes in memory if the group's open replica was outvoted. Call this before recording its damage or unregistering it. */
  void remember(long group) {
    if (damageOf(group).isPresent()) {
      files.rememberIfOutvoted(group, () -> damageOf(group));
    }
  }

  private Optional<DataCorruptionException> damageOf(long group) {
    return Optional.ofNullable(open.get(group)).flatMap(Replica::damage);
  }

  private void markAll() {
    open.keySet().forEach(this::remember);
    try {
      files.storeOutvotings();
      isFailing = false;
    } catch (StorageException e) {
      if (!isFailing) {
        log.warn("{}: can't record that a replica was outvoted; retrying", host, e);
      }
      isFailing = true;
    }
  }

  /** Makes a last attempt, and waits for it. It runs on the lane, because an interrupted caller can't write files. */
  void close() {
    lane.execute(this::markAll);
    lane.close();
  }
}
