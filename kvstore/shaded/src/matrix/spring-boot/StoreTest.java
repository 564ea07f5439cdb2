package application;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.balsa.kv.testkit.EmbeddedStoreExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.web.reactive.function.client.WebClient;

/** Tests the store's JUnit extension under Spring Boot, whose server runs on Netty. */
@SpringBootTest(
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = "server.address=127.0.0.1")
class StoreTest {
  @RegisterExtension static final EmbeddedStoreExtension STORE = new EmbeddedStoreExtension();

  @SpringBootApplication
  static class Application {}

  @Test
  void webClientWritesThroughTheJsonApi() {
    WebClient.create(STORE.endpoints().get(0) + "/v3/kv/put")
        .post()
        .bodyValue("{\"key\": \"aw==\", \"value\": \"dg==\"}")
        .retrieve()
        .toBodilessEntity()
        .block();

    assertEquals("v", STORE.client().get("k").join().orElseThrow().text());
  }
}
