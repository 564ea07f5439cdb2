package io.balsa.raft.transport.netty;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeLog;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Logs when a peer becomes reachable or unreachable, with one line per change. A member that stays unreachable causes a
 * warning. Used on the connection's event loop only.
 */
final class PeerConnectionLog {

  private final NodeLog log;
  private final NodeId self;
  private final NodeId peer;
  private final ConnectionPurpose purpose;

  /** The current problem of each address. The attempts alternate between addresses, which can fail for different reasons. */
  private final Map<Address, RepeatedProblem> problems = new HashMap<>();

  /** Why the last connection was lost. Null once the next attempt has shown what that means. */
  private @Nullable String lostBecause;

  PeerConnectionLog(NettyTransportConfig config, NodeId peer, ConnectionPurpose purpose) {
    this.log = config.names().log(PeerConnectionLog.class);
    this.self = config.self();
    this.peer = peer;
    this.purpose = purpose;
  }

  private RepeatedProblem problem(Address at) {
    return problems.computeIfAbsent(at, any -> new RepeatedProblem());
  }

  void connected(Address at) {
    problems.clear();
    if (purpose != ConnectionPurpose.MESSAGES) {
      log.debug("{}: opened the {} connection to peer {} at {}", self, purpose, peer, at);
    } else if (lostBecause == null) {
      // Uses etcd's exact wording, because etcd's installers wait for this log line.
      log.info(
          "{}: established TCP streaming connection with remote peer {} at {}", self, peer, at);
    } else {
      log.info(
          "{}: reconnected to peer {} at {} (connection lost: {})", self, peer, at, lostBecause);
    }
    lostBecause = null;
  }

  /** Remembers why the connection was lost. The reason is logged together with the outcome of the next attempt. */
  void lost(String because) {
    lostBecause = because;
  }

  /** Logs the end of a connection that isn't opened again unless there are messages to send. */
  void ended() {
    if (purpose != ConnectionPurpose.MESSAGES) {
      log.debug("{}: the {} connection to peer {} has ended", self, purpose, peer);
    } else {
      log.info("{}: disconnected from {}, which is no longer a member", self, peer);
    }
    lostBecause = null;
  }

  /** Logs that the peer's process has ended. */
  void stopped(Address at, ConnectionFailure failure) {
    problem(at).onFailure(failure.text(), failure.patience(), System.nanoTime());
    lostBecause = null;
    log.info("{}: peer {} at {} has stopped; waiting until it returns", self, peer, at);
  }

  /**
   * Logs a failed connection attempt.
   *
   * @param isMember whether the peer should be reachable
   */
  void failed(Address at, ConnectionFailure failure, boolean isMember) {
    Level level = problem(at).onFailure(failure.text(), failure.patience(), System.nanoTime());
    if (purpose == ConnectionPurpose.REQUESTS) { // The caller receives the reason.
      log.debug("{}: can't send requests to peer {} at {}: {}", self, peer, at, failure.text());
    } else if (purpose == ConnectionPurpose.CONTROL) { // The message connection takes its place.
      log.debug(
          "{}: can't open the control connection to peer {} at {}: {}",
          self,
          peer,
          at,
          failure.text());
    } else if (lostBecause != null && !isMember) {
      ended();
    } else if (level == Level.WARN && isMember) {
      long seconds = problem(at).seconds();
      log.warn(
          "{}: peer {} at {} {}: {}. {}",
          self,
          peer,
          at,
          seconds == 0 ? "is unreachable" : "has been unreachable for " + seconds + " s",
          failure.text(),
          failure.hint());
    } else if (lostBecause != null) {
      log.info(
          "{}: lost the connection to peer {} at {} ({}), and can't reopen it yet: {}",
          self,
          peer,
          at,
          lostBecause,
          failure.text());
    } else if (level == Level.INFO || (level == Level.WARN && problem(at).seconds() == 0)) {
      log.info("{}: can't connect to peer {} at {}: {}", self, peer, at, failure.text());
    }
    lostBecause = null;
  }
}
