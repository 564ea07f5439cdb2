package io.balsa.kv.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import org.junit.jupiter.api.Test;

final class KeyRangeTest {

  @Test
  void singleKeyContainsOnlyItself() {
    KeyRange range = new KeyRange(key("b"), Bytes.EMPTY);
    assertThat(range.contains(key("b"))).isTrue();
    assertThat(range.contains(key("a"))).isFalse();
    assertThat(range.contains(bytes('b', 0))).isFalse();
    assertThat(range.isEmpty()).isFalse();
  }

  @Test
  void rangeContainsStartButNotEnd() {
    KeyRange range = new KeyRange(key("b"), key("d"));
    assertThat(range.contains(key("a"))).isFalse();
    assertThat(range.contains(key("b"))).isTrue();
    assertThat(range.contains(key("czzz"))).isTrue();
    assertThat(range.contains(key("d"))).isFalse();
  }

  @Test
  void zeroByteAsEndMakesRangeUnbounded() {
    KeyRange range = new KeyRange(key("m"), KeyRange.OPEN_END);
    assertThat(range.contains(key("lz"))).isFalse();
    assertThat(range.contains(key("m"))).isTrue();
    assertThat(range.contains(bytes(0xff, 0xff, 0xff))).isTrue();
    assertThat(range.isEmpty()).isFalse();
    assertThat(KeyRange.ALL.contains(bytes(0))).isTrue();
  }

  @Test
  void rangeWithEndAtOrBeforeKeyIsEmpty() {
    assertThat(new KeyRange(key("b"), key("b")).isEmpty()).isTrue();
    assertThat(new KeyRange(key("b"), key("a")).isEmpty()).isTrue();
    assertThat(new KeyRange(key("b"), key("b")).contains(key("b"))).isFalse();
    assertThat(new KeyRange(key("a"), bytes('a', 0)).isEmpty()).isFalse();
  }

  @Test
  void prefixEndIncrementsLastByteBelow0xff() {
    assertThat(KeyRange.prefix(key("foo")).end()).isEqualTo(key("fop"));
    assertThat(KeyRange.prefix(bytes('a', 0xff)).end()).isEqualTo(key("b"));
    assertThat(KeyRange.prefix(bytes(0xff, 0xff)).isOpen()).isTrue();
    assertThat(KeyRange.prefix(Bytes.EMPTY)).isEqualTo(KeyRange.ALL);
  }

  private static Bytes key(String text) {
    return Bytes.utf8(text);
  }

  private static Bytes bytes(int... values) {
    byte[] array = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      array[i] = (byte) values[i];
    }
    return Bytes.wrap(array);
  }
}
