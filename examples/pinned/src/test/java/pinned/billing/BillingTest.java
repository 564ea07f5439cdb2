package pinned.billing;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.spring.RaftProperties;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.io.support.PropertiesLoaderUtils;

@Timeout(120)
final class BillingTest {
  @ParameterizedTest
  @ValueSource(strings = {"billing.properties", "table.properties"})
  void everyPropertyIsKnown(String file) throws IOException {
    Binder binder = new Binder(new MapConfigurationPropertySource(PropertiesLoaderUtils.loadAllProperties(file)));
    BindHandler strict = new NoUnboundElementsBindHandler(BindHandler.DEFAULT);
    assertThat(binder.bind("balsa.raft", Bindable.of(RaftProperties.class), strict).isBound()).isTrue();
  }

  /** Runs one host with seeds, because the names of a StatefulSet's pods need Kubernetes. */
  @Test
  void serviceChargesACustomer(@TempDir Path dir) throws Exception {
    Properties properties = PropertiesLoaderUtils.loadAllProperties("billing.properties");
    properties.remove("balsa.raft.stateful-set.service");
    int port = FreePorts.take();
    String[] arguments = {
      "--balsa.raft.name=n1",
      "--balsa.raft.seeds=n1=" + FreePorts.HOST + ":" + FreePorts.take(),
      "--balsa.raft.replicas=1",
      "--balsa.raft.data-dir=" + dir,
      "--server.address=" + FreePorts.HOST,
      "--server.port=" + port
    };
    try (var context = new SpringApplicationBuilder(Billing.class).properties(properties).run(arguments);
        HttpClient http = HttpClient.newHttpClient()) {
      RaftAdmin admin = context.getBean(RaftAdmin.class);
      admin.bootstrap();
      admin.awaitReady(Duration.ofMinutes(1));

      URI charge = URI.create("http://" + FreePorts.HOST + ":" + port + "/charges/ann");
      HttpRequest request = HttpRequest.newBuilder(charge).POST(HttpRequest.BodyPublishers.noBody()).build();
      assertThat(http.send(request, HttpResponse.BodyHandlers.ofString()).body())
          .matches("charged ann with token \\d+\n");
    }
  }
}
