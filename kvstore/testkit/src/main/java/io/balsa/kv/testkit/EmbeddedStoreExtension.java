package io.balsa.kv.testkit;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.embedded.EmbeddedStore;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Runs an {@link EmbeddedStore} for JUnit tests. In a static field, the tests of the class share a store. In an instance
 * field, each test has its own store.
 *
 * <pre>{@code
 * class InventoryTest {
 *   @RegisterExtension static final EmbeddedStoreExtension store = new EmbeddedStoreExtension();
 *
 *   @Test
 *   void reservesAnItem() {
 *     Client jetcd = Client.builder().endpoints(store.endpoints()).build();
 *     …
 *   }
 * }
 * }</pre>
 *
 * <p>With {@code @ExtendWith(EmbeddedStoreExtension.class)}, the tests of the class share a store. Tests can have
 * parameters of the types {@link EmbeddedStore} and {@link StoreClient}.
 */
public final class EmbeddedStoreExtension
    implements BeforeAllCallback,
        AfterAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        ParameterResolver {
  private final EmbeddedStore.Builder builder;
  private @Nullable EmbeddedStore store;

  /** The number of test classes that use the store: the annotated class, and nested classes. */
  private int classes;

  /** Creates an extension for a temporary store with one member. */
  public EmbeddedStoreExtension() {
    this(EmbeddedStore.builder());
  }

  public EmbeddedStoreExtension(EmbeddedStore.Builder builder) {
    this.builder = builder;
  }

  /** Returns the running store. Throws an {@link IllegalStateException} outside tests. */
  public synchronized EmbeddedStore store() {
    if (store == null) {
      throw new IllegalStateException(
          "the store runs only during tests: annotate the field with @RegisterExtension");
    }
    return store;
  }

  /** Returns the client URLs of all members, for example for jetcd. */
  public List<URI> endpoints() {
    return store().endpoints();
  }

  /** Returns a client that needs no network. */
  public StoreClient client() {
    return store().client();
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    classes++;
    start();
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    start();
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    if (classes == 0) {
      stop();
    }
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) {
    classes--;
    if (classes == 0) {
      stop();
    }
  }

  private void start() {
    if (store == null) {
      store = builder.start();
    }
  }

  private void stop() {
    EmbeddedStore running = store;
    store = null;
    if (running != null) {
      running.close();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == EmbeddedStore.class || type == StoreClient.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == EmbeddedStore.class ? store() : client();
  }
}
