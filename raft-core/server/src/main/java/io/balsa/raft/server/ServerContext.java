package io.balsa.raft.server;

import io.balsa.raft.RaftHost;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;

/** The parts of a server that its components share. */
record ServerContext(RaftServer.Builder settings, RaftHost host, MetadataMachine metadata) {
  String name() {
    return settings.self.value();
  }

  RaftRuntime runtime() {
    return host.runtime();
  }

  Duration electionTimeouts(int count) {
    return Duration.ofNanos(count * settings.config.electionTimeoutNanos());
  }

  /** Returns a random id for a group, which is short enough for logs. */
  static long newGroupId(RaftRuntime runtime) {
    return runtime.secureRandom().nextLong(1, 1_000_000_000_000L);
  }
}
