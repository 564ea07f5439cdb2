package pinned.library;

import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import pinned.tutorial.TicketCounter;
import pinned.tutorial.Tickets;

/** The code of docs/library/clusters.md. */
final class Clusters {
  static void start(String name, Path directory, String seeds) {
    RaftServer.builder(name, directory, seeds)
        .group("tickets", ReplicatedObject.hosting(Tickets.class, TicketCounter::new))
        .allowAdministration(certificate -> true) // only in a trusted network
        .start();
  }
}
