package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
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
    assertThatThrownBy(() -> bind(properties).server()).hasMessageContaining(advice);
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
