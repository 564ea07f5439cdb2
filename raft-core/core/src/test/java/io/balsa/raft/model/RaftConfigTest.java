package io.balsa.raft.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class RaftConfigTest {
  @Test
  void textContainsAllSettings() {
    String text = RaftConfig.DEFAULT.toString();
    assertThat(text).startsWith("RaftConfig[electionTimeout=PT1S, heartbeatInterval=PT0.1S, ");
    assertThat(Arrays.stream(RaftConfig.Builder.class.getDeclaredMethods()))
        .filteredOn(method -> method.getReturnType() == RaftConfig.Builder.class)
        .extracting(Method::getName)
        .isNotEmpty()
        .allSatisfy(setting -> assertThat(text).contains(setting + "="));
  }
}
