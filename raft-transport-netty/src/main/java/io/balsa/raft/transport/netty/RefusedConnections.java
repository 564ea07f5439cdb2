package io.balsa.raft.transport.netty;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeLog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.event.Level;

/**
 * Counts and logs refused inbound connections. Refused hosts keep retrying, so each problem is logged only when it starts,
 * and when it has become unusual. Thread-safe.
 */
final class RefusedConnections {

  /** The maximum number of remembered problems. Unidentified hosts can cause any number of them. */
  private static final int PROBLEMS_MAX = 100;

  private final NodeLog log;
  private final NodeId self;
  private final LongAdder count = new LongAdder();

  /** The latest problems by their description. Guarded by its monitor. */
  private final Map<String, RepeatedProblem> problems =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, RepeatedProblem> eldest) {
          return size() > PROBLEMS_MAX;
        }
      };

  RefusedConnections(NettyTransportConfig config) {
    this.log = config.names().log(RefusedConnections.class);
    this.self = config.self();
  }

  /** Counts a connection that is closed without a handshake, because there are too many. */
  void add() {
    count.increment();
  }

  /**
   * Counts a refused connection, and logs it if the problem is new or has lasted unusually long.
   *
   * @param from describes the other host
   * @param patience how long the problem can last in a healthy cluster; zero if it can't occur there
   */
  void add(String from, String why, Duration patience) {
    count.increment();
    Level level;
    long seconds;
    synchronized (problems) {
      RepeatedProblem problem = problems.computeIfAbsent(why, any -> new RepeatedProblem());
      level = problem.onFailure(why, patience, System.nanoTime());
      seconds = problem.seconds();
    }
    if (level == Level.INFO) {
      log.info("{}: refused a connection from {}: {}", self, from, why);
    } else if (level == Level.WARN && seconds > 0) {
      log.warn("{}: refused all connections from {} for {} s: {}", self, from, seconds, why);
    } else if (level == Level.WARN) {
      log.warn("{}: refused a connection from {}: {}", self, from, why);
    }
  }

  long count() {
    return count.sum();
  }
}
