import io.balsa.raft.objects.*;
import io.balsa.raft.server.*;
import java.nio.file.Path;

public class Tickets {
  public interface Counter {
    long next();
  }

  public static class State implements Counter, Savable<Long> {
    private long last; // used by one thread at a time, so it needs no lock

    public long next() { return ++last; } // runs on every server, in the same order
    public Long save() { return last; }
    public void load(Long saved) { last = saved; }
  }

  static final String SEEDS = "n1=127.0.0.1:7001,n2=127.0.0.1:7002,n3=127.0.0.1:7003";

  static RaftServer start(String name) { // usually once in each process
    return RaftServer.builder(name, Path.of(".balsa/readme", name), SEEDS)
        .group("tickets", ReplicatedObject.hosting(Counter.class, State::new))
        .start();
  }

  public static void main(String[] args) {
    try (var n1 = start("n1"); var n2 = start("n2"); var n3 = start("n3"); var client = RaftClient.connect(SEEDS)) {
      if (args.length > 0) n1.admin().bootstrap(); // creates the cluster: once, not at each start
      Counter counter = ReplicatedObject.of(client.group("tickets"), Counter.class).sync();
      System.out.println("ticket " + counter.next()); // takes effect once, even if a server fails meanwhile
    }
  }
}
