package io.balsa.examples.readme;

import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Recognizes repeated requests of clients. docs/library/replicated-objects.md contains the code between the markers. */
public final class OrdersExample {
  private OrdersExample() {}

  // example:orders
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

  // example:end

  static RaftServer host(RaftServer.Builder builder) {
    // example:orders-host
    builder.group("orders", ReplicatedObject.hosting(Orders.class, OrderBook::new));
    // example:end
    return builder.start();
  }

  static List<Long> orderTwice(RaftService service, String key) {
    // example:orders-call
    ReplicatedObject<Orders> orders = ReplicatedObject.of(service.group("orders"), Orders.class);
    long number = orders.sync().order(key, "tea");
    CompletableFuture<Long> later = orders.async(book -> book.order(key, "tea"));
    // example:end
    return List.of(number, later.join());
  }
}
