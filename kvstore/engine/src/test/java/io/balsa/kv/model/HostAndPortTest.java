package io.balsa.kv.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.HostAndPort;
import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HostAndPortTest {

  @ParameterizedTest
  @CsvSource({
    "http://10.0.0.1:2380, 10.0.0.1, 2380",
    "http://localhost:0, localhost, 0",
    "https://node_1:2380, node_1, 2380", // Compose: project_service_1
    "http://etcd.1.k2x9:2380, etcd.1.k2x9, 2380", // Swarm: service.slot.task
    "http://member.0:2380, member.0, 2380",
    "http://-a-.b-:65535, -a-.b-, 65535",
    "http://[::1]:2380, ::1, 2380",
    "http://[fe80::1%25eth0]:2380, fe80::1%25eth0, 2380"
  })
  void everyResolvableHostNameIsAccepted(String url, String host, int port) {
    HostAndPort parsed = HostAndPort.of(URI.create(url));
    assertThat(parsed).isEqualTo(new HostAndPort(host, port));
    assertThat(url).endsWith("//" + parsed);
    assertThat(parsed.unresolved().getHostString()).isEqualTo(host);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"http://a", "http://:1", "http://a:65536", "http://u@a:1", "mailto:a:1", "/a:1"})
  void urlWithoutHostAndPortIsRejected(String url) {
    assertThat(HostAndPort.find(URI.create(url))).isEmpty();
  }
}
