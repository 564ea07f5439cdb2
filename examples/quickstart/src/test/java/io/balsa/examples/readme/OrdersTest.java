package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.readme.OrdersExample.OrderBook;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the orders of docs/library/replicated-objects.md. */
class OrdersTest {
  @Test
  void clientOrdersOnce(@TempDir Path dir) {
    // example:memory-server
    MemoryNetwork network = new MemoryNetwork();
    RaftServer.Builder builder = RaftServer.builder("n1", dir, "n1=n1").network(network);
    RaftClient client = RaftClient.builder("n1").network(network).connect();
    // example:end
    try (RaftServer server = OrdersExample.host(builder);
        client) {
      server.admin().bootstrap();
      assertThat(OrdersExample.orderTwice(client, "key")).containsExactly(1L, 1L);
    }
  }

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
