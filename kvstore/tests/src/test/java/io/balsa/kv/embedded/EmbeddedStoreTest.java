package io.balsa.kv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.client.KeyValue;
import io.balsa.kv.client.Lease;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.Txn;
import io.balsa.kv.client.Watch;
import io.balsa.kv.client.WatchEvent;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.testkit.EmbeddedStoreExtension;
import io.balsa.raft.model.Bytes;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The store in this process, its client, and the extension for JUnit. */
@Timeout(120)
@Tag("slow")
final class EmbeddedStoreTest {
  @RegisterExtension
  private static final EmbeddedStoreExtension STORE = new EmbeddedStoreExtension();

  private final StoreClient client = STORE.client();

  @Test
  void jetcdConnectsToTheStore() throws Exception {
    try (Client jetcd = Client.builder().endpoints(STORE.endpoints()).build()) {
      ByteSequence key = ByteSequence.from("jetcd", StandardCharsets.UTF_8);
      jetcd.getKVClient().put(key, key).get(20, TimeUnit.SECONDS);
    }
    assertThat(client.get("jetcd").join()).map(KeyValue::text).contains("jetcd");
  }

  @Test
  void extensionResolvesParameters(EmbeddedStore store, StoreClient parameter) {
    assertThat(store).isSameAs(STORE.store());
    assertThat(parameter).isSameAs(client);
  }

  @Test
  void clientReadsAndDeletesKeysAndPrefixes() {
    long first = client.put("crud/a", "1").join();
    client.put("crud/b", Bytes.ofLong(7)).join();
    client.put("crud0", "outside").join();

    assertThat(client.get("crud/a").join())
        .contains(new KeyValue("crud/a", Bytes.utf8("1"), first, first, 1, 0));
    assertThat(client.getPrefix("crud/").join())
        .extracting(KeyValue::key)
        .containsExactly("crud/a", "crud/b");
    assertThat(client.delete("crud/a").join()).isTrue();
    assertThat(client.delete("crud/a").join()).isFalse();
    assertThat(client.deletePrefix("crud/").join()).isEqualTo(1);
    assertThat(client.get("crud0").join()).isPresent();
    assertThat(client.getPrefix("").join()).extracting(KeyValue::key).contains("crud0");
  }

  @Test
  void futuresFailWithEtcdsErrors() {
    assertThatThrownBy(() -> client.get("").join())
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT))
        .hasMessageContaining("key is not provided");
  }

  @Test
  void txnExecutesOneOfTwoBranches() {
    Txn.Result won = client.txn().ifAbsent("txn").thenPut("txn", "me").commit().join();
    Txn.Result lost =
        client.txn().ifAbsent("txn").thenPut("txn", "you").elseGet("txn").commit().join();
    KeyValue owner = lost.get("txn").orElseThrow();
    client.put("txn", "changed").join();
    Txn.Result outdated = client.txn().ifUnchanged(owner).thenDelete("txn").commit().join();

    assertThat(won.succeeded()).isTrue();
    assertThat(lost.succeeded()).isFalse();
    assertThat(owner.text()).isEqualTo("me");
    assertThat(owner.modRevision()).isEqualTo(won.revision());
    assertThat(outdated.succeeded()).isFalse();
    assertThat(client.txn().ifValue("txn", "changed").ifExists("txn").commit().join().succeeded())
        .isTrue();
  }

  @Test
  void watchDeliversEachChangeFromItsRevision() throws Exception {
    long first = client.put("watch/a", "1").join();
    BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
    Watch watch = client.watchPrefix("watch/", first, events::add).join();
    client.put("watch/a", "2").join();
    client.delete("watch/a").join();

    assertThat(next(events).revision()).isEqualTo(first);
    WatchEvent second = next(events);
    assertThat(second.current()).map(KeyValue::text).contains("2");
    assertThat(second.previous()).map(KeyValue::text).contains("1");
    assertThat(next(events).isDelete()).isTrue();

    watch.close();
    watch.ended().get(20, TimeUnit.SECONDS);
    client.put("watch/a", "unseen").join();
    assertThat(events).isEmpty();
  }

  private static WatchEvent next(BlockingQueue<WatchEvent> events) throws InterruptedException {
    WatchEvent event = events.poll(20, TimeUnit.SECONDS);
    assertThat(event).isNotNull();
    return event;
  }

  @Test
  void watchEndsIfItsListenerFails() {
    CompletableFuture<Void> ended =
        client
            .watch(
                "failing",
                0,
                event -> {
                  throw new IllegalStateException("a bug");
                })
            .join()
            .ended();
    client.put("failing", "1").join();
    assertThatThrownBy(() -> ended.get(20, TimeUnit.SECONDS)).hasMessageContaining("a bug");
  }

  @Test
  void leaseKeepsItsKeysUntilItIsClosed() throws Exception {
    Lease lease = client.grantLease(Duration.ofSeconds(30)).join();
    client.put("leased", "1", lease).join();
    CompletableFuture<WatchEvent> deleted = new CompletableFuture<>();
    client.watch("leased", 0, deleted::complete).join();
    assertThat(client.get("leased").join()).map(KeyValue::lease).contains(lease.id());
    lease.close();
    assertThat(deleted.get(20, TimeUnit.SECONDS).isDelete()).isTrue();
    assertThat(lease.lost()).isNotDone();
  }

  /** The next renewal fails, at the latest after a third of the TTL. */
  @Test
  void leaseIsLostAfterItsRevocation() throws Exception {
    Lease lease = client.grantLease(Duration.ofMillis(1)).join();
    assertThat(
            LeaseGrpc.newBlockingStub(client.channel())
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease.id()).build()))
        .isNotNull();
    lease.lost().get(20, TimeUnit.SECONDS);
  }

  @Test
  void closedStoreLeavesNoFilesAndThreads() throws Exception {
    Set<Thread> threadsBefore = Thread.getAllStackTraces().keySet();
    EmbeddedStore store = EmbeddedStore.start();
    Lease lease = store.client().grantLease(Duration.ofSeconds(30)).join();
    Path root = store.dataDir(0).getParent();
    assertThat(root).isNotEmptyDirectory().hasParent(Path.of(System.getProperty("java.io.tmpdir")));
    store.close();
    store.close();
    lease.lost().get(20, TimeUnit.SECONDS);
    assertThat(root).doesNotExist();
    Set<Thread> left = new HashSet<>(Thread.getAllStackTraces().keySet());
    left.removeAll(threadsBefore);
    left.removeIf(thread -> !thread.getName().matches("(balsa|kv|raft)-.*"));
    for (Thread thread : left) {
      thread.join(20_000);
      assertThat(thread.isAlive()).as("%s is alive", thread).isFalse();
    }
  }

  @Test
  void clusterContinuesWithoutOneMember() {
    try (EmbeddedStore store = EmbeddedStore.builder().members(3).start()) {
      store.stopMember(0);
      store.client().put("a", "1").join();
      store.startMember(0);
      assertThat(store.client().get("a").join()).map(KeyValue::text).contains("1");
    }
  }

  @Test
  void permanentStoreKeepsItsDataAndPorts(@TempDir Path dir) {
    List<URI> endpoints;
    try (EmbeddedStore store = EmbeddedStore.builder().dataDir(dir).start()) {
      endpoints = store.endpoints();
      store.client().put("a", "1").join();
    }
    try (EmbeddedStore store = EmbeddedStore.builder().dataDir(dir).start()) {
      assertThat(store.endpoints()).isEqualTo(endpoints);
      assertThat(store.client().get("a").join()).map(KeyValue::text).contains("1");
    }
    assertThatThrownBy(() -> EmbeddedStore.builder().dataDir(dir).members(3).start())
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("has 1 members, not 3");
  }

  @Test
  void invalidSettingsAreRefused() {
    assertThatThrownBy(() -> EmbeddedStore.builder().members(0)).isInstanceOf(UsageException.class);
    assertThatThrownBy(() -> EmbeddedMember.start("--log-format=json"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("SLF4J");
  }
}
