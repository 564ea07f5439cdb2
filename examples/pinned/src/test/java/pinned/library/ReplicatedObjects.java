package pinned.library;

import io.balsa.raft.objects.LeaderTask;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import pinned.library.Workers.JobQueue;

/** The code of docs/library/replicated-objects.md. */
final class ReplicatedObjects {
  public interface Orders {
    /**
     * Returns the number of the order. A repeated request returns the same number again.
     *
     * @param request a random key, which the client chooses once for all its attempts
     */
    long order(String request, String item);
  }

  static class OrderBook implements Orders, Savable<OrderBook.State> {
    /** Never change this limit: old and new versions would forget different requests. */
    private static final int REQUESTS_MAX = 10_000;

    record State(long lastOrder, Map<String, Long> requests) {}

    private long lastOrder;
    private Map<String, Long> requests = new LinkedHashMap<>(); // the oldest first

    @Override
    public long order(String request, String item) {
      Long known = requests.get(request);
      if (known != null) {
        return known;
      }
      requests.put(request, ++lastOrder); // and store the item
      if (requests.size() > REQUESTS_MAX) {
        requests.remove(requests.keySet().iterator().next());
      }
      return lastOrder;
    }

    @Override
    public State save() {
      return new State(lastOrder, new LinkedHashMap<>(requests)); // keeps the order
    }

    @Override
    public void load(State saved) {
      lastOrder = saved.lastOrder();
      requests = new LinkedHashMap<>(saved.requests());
    }
  }

  static void host(RaftServer.Builder builder) {
    builder.group("orders", ReplicatedObject.hosting(Orders.class, OrderBook::new));
  }

  static List<Long> orderTwice(RaftService service, String key) {
    ReplicatedObject<Orders> orders = ReplicatedObject.of(service.group("orders"), Orders.class);
    long number = orders.sync().order(key, "tea");
    CompletableFuture<Long> later = orders.async(book -> book.order(key, "tea"));
    return List.of(number, later.join());
  }

  static void addReports(RaftServer server, ReplicatedObject<JobQueue> queue) {
    LeaderTask.Body addReports =
        term -> {
          do {
            queue.during(term).add("report");
          } while (term.pause(Duration.ofHours(1)));
        };
    server.onOpen("jobs", node -> LeaderTask.whileLeader(node, addReports));
  }
}
