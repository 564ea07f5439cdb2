package io.balsa.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests {@code examples/bin/counter}. */
class CounterExampleTest {

  @Test
  void rejectsUnknownNode() {
    assertThat(CounterExample.execute("n4")).isEqualTo(1);
  }
}
