package pinned.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SortedMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the main examples of the library's guide on one server. */
@Timeout(120)
final class LibraryTest {
  private static RaftServer server;

  private final BlockingQueue<String> seen = new LinkedBlockingQueue<>();

  @BeforeAll
  static void start(@TempDir Path dir) {
    RaftServer.Builder builder = RaftServer.builder("n1", dir, "n1=n1").network(new MemoryNetwork()).replicas(1);
    builder.group("prices", ReplicatedObject.hosting(Events.Prices.class, Events.PriceList::new));
    builder.group("map", ReplicatedMap.hosting(String.class, String.class));
    ReplicatedObjects.host(builder);
    NewVersions.host(builder);
    Workers.JobService.host(builder);
    StateOnDisk.host(builder);
    server = builder.start();
    server.admin().bootstrap();
    server.admin().awaitReady(Duration.ofMinutes(1));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void repeatedOrderHasTheSameNumber() {
    assertThat(ReplicatedObjects.orderTwice(server, "key")).containsExactly(1L, 1L);
  }

  @Test
  void newGroupHasTheSecondVersion() {
    NewVersions.Account account = ReplicatedObject.of(server.group("account"), NewVersions.Account.class).sync();
    assertThat(account.deposit(5).time()).isPresent();
    assertThat(account.openDispute()).isEqualTo(1);
    assertThatThrownBy(() -> account.deposit(-1)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void commandsKeepTheirOrder() {
    ReplicatedMap<String, String> map = ReplicatedMap.of(server.group("map"), String.class, String.class);
    Sessions.write(map);
    assertThat(map.get("mode").join()).contains("stopped");
  }

  @Test
  void subscriberGetsTheStateAndThenItsChanges() throws InterruptedException {
    Events.Prices prices = ReplicatedObject.of(server.group("prices"), Events.Prices.class).sync();
    prices.set("tea/black", 1);
    Events subscriber =
        new Events() {
          @Override
          void showAll(SortedMap<String, Long> all) {
            seen.add(all.toString());
          }

          @Override
          void show(String item, long cents) {
            seen.add(item + " " + cents);
          }
        };
    try (var _ = subscriber.follow(server)) {
      assertThat(seen.take()).isEqualTo("{tea/black=1}");
      prices.set("coffee", 2);
      prices.set("tea/green", 3);
      assertThat(seen.take()).isEqualTo("tea/green 3");
    }
  }

  @Test
  void workerRunsAJob() throws InterruptedException {
    try (var _ = Workers.JobService.work(server, job -> seen.add(job.task()))) {
      Workers.JobService.queue(server).sync().add("report");
      assertThat(seen.take()).isEqualTo("report");
    }
  }

  @Test
  void locksAreGranted() throws InterruptedException {
    Locks locks =
        new Locks() {
          @Override
          void ship(long id, long token) {
            seen.add("shipped " + id);
          }

          @Override
          void export(long token) {
            seen.add("exported");
          }
        };
    locks.limit(server.locks());
    locks.lock(server.locks(), 7);
    assertThat(seen).containsExactly("exported", "shipped 7");
  }

  @Test
  void ledgerBooksATransfer() {
    RaftGroup tenant = StateOnDisk.addTenant(server, "acme");
    assertThat(StateOnDisk.transfer(tenant, "bank alice 100 salary").join()).isEqualTo(1);
    assertThat(StateOnDisk.list(tenant, "balance/alice").join()).isEqualTo("balance/alice 100");
  }
}
