package io.balsa.examples.tickets;

import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import java.io.PrintStream;
import java.nio.file.Path;

/** A service that hands out ticket numbers. */
public final class GettingStarted {
  private GettingStarted() {}

  // example:tickets
  public interface Tickets {
    long next();
  }

  public static final class TicketCounter implements Tickets, Savable<Long> {
    private long last;

    @Override
    public long next() {
      return ++last;
    }

    @Override
    public Long save() {
      return last;
    }

    @Override
    public void load(Long saved) {
      last = saved;
    }
  }

  // example:end

  static void serve(String name, Path directory, String seeds) {
    // example:tickets-server
    RaftServer.builder(name, directory, seeds)
        .group("tickets", ReplicatedObject.hosting(Tickets.class, TicketCounter::new))
        .allowAdministration(certificate -> true) // only in a trusted network
        .start();
    // example:end
  }

  static void draw(String seeds, PrintStream out) {
    // example:tickets-client
    try (RaftClient client = RaftClient.connect(seeds);
        LockHold hold = client.locks().acquire("printer").join()) {
      Tickets tickets = ReplicatedObject.of(client.group("tickets"), Tickets.class).sync();
      out.println("ticket " + tickets.next() + ", fencing token " + hold.token());
    }
    // example:end
  }

  /** Runs one server. The arguments are its name, its directory and the seeds. */
  public static void main(String[] args) {
    serve(args[0], Path.of(args[1]), args[2]);
  }
}
