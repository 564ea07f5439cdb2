package application;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.balsa.kv.testkit.EmbeddedStoreExtension;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the store's JUnit extension with jetcd on the class path. */
class StoreTest {
  @RegisterExtension static final EmbeddedStoreExtension STORE = new EmbeddedStoreExtension();

  @Test
  void jetcdWrites() {
    try (Client jetcd = Client.builder().endpoints(STORE.endpoints()).build()) {
      ByteSequence key = ByteSequence.from(new byte[] {'k'});
      jetcd.getKVClient().put(key, ByteSequence.from(new byte[] {'v'})).join();
    }

    assertEquals("v", STORE.client().get("k").join().orElseThrow().text());
  }
}
