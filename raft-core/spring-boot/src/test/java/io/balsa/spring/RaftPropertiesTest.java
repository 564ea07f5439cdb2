package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

final class RaftPropertiesTest {
  @ParameterizedTest
  @CsvSource({
    "seeds=n1=a:1, set balsa.raft.name",
    "name=n3 seeds=n1=a:1, own endpoint",
    "name=n1, exactly one",
    "name=n1 seeds=n1=a:1 forked-from=b:1, fork-name",
    "name=n1 seeds=n1=a:1 moved-from=b:1 forked-from=b:1 fork-name=x, one move or one fork",
    "name=n1 seeds=n1=a:1 servers=b:1, exactly one",
    "name=laptop stateful-set.service=app:1, name of the pod",
    "name=app-0 stateful-set.service=app, name:port",
    "name=app-0 stateful-set.service=app:1 stateful-set.hosts=0, at least 1"
  })
  void contradictoryPropertiesAreRefused(String properties, String advice) {
    assertThatThrownBy(() -> bind(properties + " data-dir=raft").server(false))
        .hasMessageContaining(advice);
  }

  @Test
  void hostNeedsADataDirectory() {
    assertThatThrownBy(() -> bind("name=n1 seeds=n1=a:1").server(false))
        .hasMessageContaining("data-dir");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void podIsNotRefilledOnItsContainersDisk() {
    String pod = "name=app-0 stateful-set.service=app:1 data-dir=";
    assertThatThrownBy(() -> bind(pod + "/unmounted/raft").server(true))
        .hasMessageContaining("container's disk");
    assertThat(bind(pod + "/dev/raft").server(true)).isNotNull();
    assertThat(bind(pod + "/unmounted/raft").server(false)).isNotNull();
    assertThat(bind(pod + "/unmounted/raft refill-empty-directory=false").server(true)).isNotNull();
  }

  /** The wildcard address is outside loopback, but leads to this machine. */
  @Test
  void plaintextOutsideLoopbackIsAChoice(@TempDir Path directory) throws IOException {
    String endpoint;
    try (ServerSocket free = new ServerSocket(0)) {
      endpoint = "0.0.0.0:" + free.getLocalPort();
    }
    String host = "name=n1 seeds=n1=" + endpoint + " data-dir=" + directory;
    assertThatThrownBy(bind(host).server(false)::start)
        .hasMessageContaining("balsa.raft.plaintext");
    try (var server =
        bind(host + " plaintext=true local-administration=true").server(false).start()) {
      assertThatThrownBy(bind("servers=" + endpoint).client()::connect)
          .hasMessageContaining("balsa.raft.plaintext");
      try (var client = bind("plaintext=true servers=" + endpoint).client().connect()) {
        client.admin().bootstrap();
      }
      assertThat(server.identity().cluster()).isNotZero();
    }
  }

  @Test
  void withoutCertificatesOnlyTheStarAdministers() {
    assertThat(bind("name=n1").isAdministrator(Optional.empty())).isFalse();
    assertThat(bind("administrators=admin").isAdministrator(Optional.empty())).isFalse();
    assertThat(bind("administrators=*").isAdministrator(Optional.empty())).isTrue();
  }

  private static RaftProperties bind(String properties) {
    var source = new MapConfigurationPropertySource();
    Stream.of(properties.split(" "))
        .map(pair -> pair.split("=", 2))
        .forEach(pair -> source.put("balsa.raft." + pair[0], pair[1]));
    return new Binder(source).bindOrCreate("balsa.raft", RaftProperties.class);
  }
}
