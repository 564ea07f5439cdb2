package io.balsa.kv.shaded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.embedded.EmbeddedStore;
import io.balsa.kv.testkit.EmbeddedStoreExtension;
import io.balsa.raft.model.Bytes;
import java.io.File;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;

/** What an application gets if it depends on {@code balsa-kv-shaded} (decision 23). */
@Timeout(120)
final class ShadedJarIT {
  private static final URL JAR =
      EmbeddedStore.class.getProtectionDomain().getCodeSource().getLocation();

  @Test
  void jarContainsNoFileOfAnotherLibraryUnderItsOwnName() throws Exception {
    String own =
        ".*/|io/balsa/(kv/|shaded/|raft/model/Bytes[.$]).*"
            + "|META-INF/(LICENSE|MANIFEST.MF|NOTICE|licenses/.*)"
            + "|META-INF/(services/io.balsa.shaded|native/libio_balsa_shaded).*";
    try (ZipFile jar = new ZipFile(new File(JAR.toURI()))) {
      assertThat(jar.stream().map(ZipEntry::getName).filter(name -> !name.matches(own))).isEmpty();
    }
  }

  @Test
  void jarContainsTheLicensesOfItsLibraries() throws Exception {
    try (ZipFile jar = new ZipFile(new File(JAR.toURI()))) {
      assertThat(jar.getInputStream(jar.getEntry("META-INF/licenses/THIRD-PARTY.txt")))
          .asString(StandardCharsets.UTF_8)
          .contains("io.netty:netty-handler:", "Copyright 2008 Google Inc.");
      assertThat(jar.stream().map(ZipEntry::getName))
          .anyMatch(name -> name.matches("META-INF/licenses/prometheus.*/NOTICE"));
    }
  }

  @Test
  @ExtendWith(EmbeddedStoreExtension.class)
  void storeServesClientsAndMetrics(EmbeddedStore store) throws Exception {
    URI endpoint = store.endpoints().get(0);
    try (StoreClient remote = StoreClient.builder(List.of(endpoint.toString())).build();
        InputStream metrics = endpoint.resolve("/metrics").toURL().openStream()) {
      remote.put("greeting", Bytes.utf8("hello")).join();

      assertThat(store.client().get("greeting").join().orElseThrow().text()).isEqualTo("hello");
      assertThat(metrics).asString(StandardCharsets.UTF_8).contains("etcd_server_has_leader 1");
    }
  }

  @Test
  void storeStartsWithTls() {
    EmbeddedStore.builder()
        .flags("--auto-tls", "--listen-metrics-urls=https://127.0.0.1:0")
        .start()
        .close();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void nettyFindsItsNativeLibrary() throws Exception {
    Class<?> epoll = Class.forName("io.balsa.shaded.io.netty.channel.epoll.Epoll");

    assertThat(epoll.getMethod("unavailabilityCause").invoke(null)).isNull();
  }

  @Test
  void startFailsBesideThePlainClient() throws Exception {
    URL[] classPath = {new File("../api/target/classes").toURI().toURL(), JAR};
    try (var loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
      Class<?> store = loader.loadClass(EmbeddedStore.class.getName());

      assertThatThrownBy(() -> store.getMethod("start").invoke(null))
          .cause()
          .hasMessageContaining("remove either io.balsa:balsa-kv-shaded or the other");
    }
  }
}
