package io.balsa.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RaftPropertiesTest {
  @Test
  void nodeWithoutAddressIsRefused() {
    assertThatThrownBy(() -> new RaftProperties("n3", Map.of("n1", "a:1"), Path.of("raft"), false))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("set balsa.raft.node-id");
  }
}
