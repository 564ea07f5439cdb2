package io.balsa.examples.tickets;

import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;

/** Runs one server until the process is stopped. */
public final class TicketServer {
  public static void main(String[] args) {
    String name = args[0];
    Path directory = Path.of(args[1]);
    String seeds = args[2];

    RaftServer server =
        RaftServer.builder(name, directory, seeds)
            .group("tickets", ReplicatedObject.hosting(Tickets.class, TicketCounter::new))
            .allowLocalAdministration()
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(server::close));
  }
}
