package io.balsa.raft.s3;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProxiesTest {
  /** AWS's SDK for Java 2.59.7 uses HTTP_PROXY for https too, and ignores HTTPS_PROXY. */
  @Test
  void schemeOfTheTargetSelectsTheVariable() {
    var environment = Map.of("HTTP_PROXY", "plain:1", "https_proxy", "http://secure:2");
    assertThat(Proxies.choose(URI.create("https://s3"), environment))
        .contains(URI.create("http://secure:2"));
    assertThat(Proxies.choose(URI.create("http://s3"), environment))
        .contains(URI.create("http://plain:1"));
    assertThat(Proxies.choose(URI.create("https://s3"), Map.of("HTTP_PROXY", "plain:1"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "https://s3.corp.example, corp.example, true",
    "https://s3.corp.example, other .corp.example, true",
    "https://s3.mycorp.example, corp.example, false",
    "https://s3:9000, s3:9000, true",
    "https://s3:9000, s3:9001, false",
    "https://10.1.2.3, 10.0.0.0/8, true",
    "https://11.1.2.3, 10.0.0.0/8, false",
    "https://[::1], ::1, true",
    "https://[fd00::1], fd00::/8, true",
    "https://localhost, 127.0.0.0/8, false",
    "https://my_s3:9000, my_s3, true",
    "https://s3, *, true"
  })
  void noProxyExemptsHostsDomainsAndNetworks(URI target, String noProxy, boolean isDirect) {
    var environment = Map.of("HTTPS_PROXY", "proxy:1", "NO_PROXY", noProxy);
    assertThat(Proxies.choose(target, environment).isEmpty()).isEqualTo(isDirect);
  }
}
