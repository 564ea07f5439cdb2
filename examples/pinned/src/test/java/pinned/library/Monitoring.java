package pinned.library;

import io.balsa.raft.server.RaftMeters;
import io.balsa.raft.server.RaftServer;
import io.micrometer.core.instrument.MeterRegistry;

/** The code of docs/library/monitoring.md. */
final class Monitoring {
  static void bind(RaftServer.Builder builder, MeterRegistry registry) {
    builder.onOpen((group, node) -> new RaftMeters(group, node).bindTo(registry));
  }
}
