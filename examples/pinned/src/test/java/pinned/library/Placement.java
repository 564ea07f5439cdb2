package pinned.library;

import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import java.time.Duration;

/** The code of docs/library/placement.md. */
final class Placement {
  static void drain(RaftClient client) {
    RaftAdmin admin = client.admin();
    admin.drain("n3");
    admin.awaitReady(Duration.ofMinutes(1));
    // Work on n3, and then:
    admin.undrain("n3");
  }
}
