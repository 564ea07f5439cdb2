package io.balsa.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.AssertionFailedError;
import org.opentest4j.TestAbortedException;

final class PrerequisiteTest {
  private static final String PROPERTY = "balsa.test.require";

  private final String before = System.getProperty(PROPERTY, "");

  @AfterEach
  void restore() {
    System.setProperty(PROPERTY, before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "curl"})
  void missingProgramSkipsTheTest(String required) {
    System.setProperty(PROPERTY, required);

    assertThat(Prerequisite.ETCD.isAvailable(false)).isFalse();
    assertThatThrownBy(() -> Prerequisite.ETCD.assume(false))
        .isInstanceOf(TestAbortedException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"all", "etcd", "curl,etcd"})
  void missingProgramFailsTheTestIfItIsRequired(String required) {
    System.setProperty(PROPERTY, required);

    assertThat(Prerequisite.ETCD.isAvailable(true)).isTrue();
    assertThatThrownBy(() -> Prerequisite.ETCD.assume(false))
        .isInstanceOf(AssertionFailedError.class)
        .hasMessageContaining("etcdutl 3.7");
  }

  @Test
  void misspelledProgramIsRefused() {
    System.setProperty(PROPERTY, "ectd");

    assertThatThrownBy(() -> Prerequisite.ETCD.assume(true))
        .hasMessageContaining("must be all or some of [etcd, ");
  }
}
