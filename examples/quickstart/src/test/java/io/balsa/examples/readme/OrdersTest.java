package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.balsa.examples.readme.OrdersExample.OrderBook;
import io.balsa.examples.readme.OrdersExample.Orders;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.raft.recipes.ReplicatedObjects;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Runs the orders of docs/library/replicated-objects.md. */
class OrdersTest {
  // example:memory-node
  /** Starts a node without files and sockets. All nodes of a test share the network. */
  static RaftNode<?> start(
      ReplicatedObjects objects, NodeId self, Set<NodeId> members, MemoryNetwork network) {
    return objects.start(
        RaftNode.builder(self, objects)
            .initialVoters(members)
            .transport(network.transport(self))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore()));
  }

  // example:end

  @Test
  void repeatedRequestReturnsTheSameOrder() {
    OrderBook book = new OrderBook();
    long first = book.order("a", "tea");
    assertThat(book.order("b", "tea")).isNotEqualTo(first);

    OrderBook restored = new OrderBook();
    restored.load(book.save());
    assertThat(restored.order("a", "tea")).isEqualTo(first);
  }

  @Test
  void stateHasSupportedTypes() {
    new ReplicatedObjects().add("orders", Orders.class, new OrderBook());
  }

  @Test
  void clientsOrderOverHttp() throws IOException, InterruptedException {
    NodeId self = NodeId.of("n1");
    ReplicatedObjects objects = new ReplicatedObjects();
    ReplicatedObject<Orders> orders = objects.add("orders", Orders.class, new OrderBook());
    try (RaftNode<?> node = start(objects, self, Set.of(self), new MemoryNetwork())) {
      HttpServer server = OrdersExample.serve(node, orders, new InetSocketAddress("127.0.0.1", 0));
      URI uri = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/orders/k1");
      HttpRequest order = HttpRequest.newBuilder(uri).POST(BodyPublishers.ofString("tea")).build();
      for (int i = 0; i < 2; i++) {
        HttpResponse<String> response =
            HttpClient.newHttpClient().send(order, BodyHandlers.ofString());
        assertThat(response.body()).isEqualTo("order 1");
      }
    }
  }

  @Test
  void oldestRequestIsForgottenFirst() {
    OrderBook book = new OrderBook();
    long first = book.order("first", "tea");
    long second = book.order("second", "tea");
    for (int i = 0; i < 9_999; i++) {
      book.order("request " + i, "tea");
    }
    assertThat(book.order("second", "tea")).isEqualTo(second);
    assertThat(book.order("first", "tea")).isNotEqualTo(first);
  }
}
