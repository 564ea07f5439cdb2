package io.balsa.examples.readme;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import io.balsa.raft.RaftNode;
import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.raft.recipes.Savable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executors;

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

  /** Serves {@code POST /orders/KEY}. If a client gets no answer, it repeats the request, also on another node. */
  public static HttpServer serve(
      RaftNode<?> node, ReplicatedObject<Orders> orders, InetSocketAddress address)
      throws IOException {
    HttpServer server = HttpServer.create(address, 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext(
        "/orders/",
        request -> {
          String key = request.getRequestURI().getPath().substring("/orders/".length());
          String item = new String(request.getRequestBody().readAllBytes(), UTF_8);
          int status = 200;
          String answer;
          try {
            answer = "order " + orders.sync().order(key, item);
          } catch (RuntimeException e) {
            status = 503; // the order may still take effect
            answer = e.toString();
          }
          try (request) {
            byte[] body = answer.getBytes(UTF_8);
            request.sendResponseHeaders(status, body.length);
            request.getResponseBody().write(body);
          }
        });
    node.beforeClose(() -> server.stop(1));
    server.start();
    return server;
  }
}
