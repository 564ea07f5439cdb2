package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

final class RaftPropertiesTest {
  @ParameterizedTest
  @CsvSource({
    "node-id=n3 peers.n1=a:1, set balsa.raft.node-id",
    "node-id=n1, exactly one",
    "node-id=n1 peers.n1=a:1 servers=b:1, exactly one",
    "stateful-set.service=app:1, name of the pod",
    "servers=b:1 join-existing=true, needs balsa.raft.peers",
    "servers=b:1 serve-clients=true, only members"
  })
  void contradictoryPropertiesAreRefused(String properties, String advice) {
    var source = new MapConfigurationPropertySource();
    Stream.of(properties.split(" "))
        .map(pair -> pair.split("=", 2))
        .forEach(pair -> source.put("balsa.raft." + pair[0], pair[1]));
    assertThatThrownBy(() -> new Binder(source).bindOrCreate("balsa.raft", RaftProperties.class))
        .rootCause()
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(advice);
  }
}
