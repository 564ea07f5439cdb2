package application;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.balsa.kv.testkit.EmbeddedStoreExtension;
import io.quarkus.test.junit.QuarkusTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the store's JUnit extension under Quarkus, which has its own class loader. */
@QuarkusTest
class StoreTest {
  @RegisterExtension static final EmbeddedStoreExtension STORE = new EmbeddedStoreExtension();

  @Test
  void storeServesItsClient() {
    STORE.client().put("k", "v").join();

    assertEquals("v", STORE.client().get("k").join().orElseThrow().text());
  }
}
