package pinned.store;

import static org.assertj.core.api.Assertions.assertThat;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.Txn;
import io.balsa.kv.testkit.EmbeddedStoreExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The code of docs/store/embedded.md. */
final class EmbeddedTest {
  @RegisterExtension static final EmbeddedStoreExtension STORE = new EmbeddedStoreExtension();

  @Test
  void itemIsSoldOnce() {
    // Any client of etcd can connect to STORE.endpoints(). This client needs no network.
    StoreClient client = STORE.client();

    Txn.Result first = client.txn().ifAbsent("sold/7").thenPut("sold/7", "Ann").commit().join();
    Txn.Result second =
        client.txn().ifAbsent("sold/7").thenPut("sold/7", "Bob").elseGet("sold/7").commit().join();

    assertThat(first.succeeded()).isTrue();
    assertThat(second.get("sold/7").orElseThrow().text()).isEqualTo("Ann");
  }
}
