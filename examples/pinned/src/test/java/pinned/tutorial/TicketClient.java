package pinned.tutorial;

import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftClient;

/** Draws one ticket, and prints its number. */
public final class TicketClient {
  public static void main(String[] args) {
    String seeds = args[0];
    System.out.println("ticket " + draw(seeds));
  }

  static long draw(String seeds) {
    try (RaftClient client = RaftClient.connect(seeds)) {
      Tickets tickets = ReplicatedObject.of(client.group("tickets"), Tickets.class).sync();
      return tickets.next();
    }
  }
}
