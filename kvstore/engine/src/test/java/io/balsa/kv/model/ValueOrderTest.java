package io.balsa.kv.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ValueOrderTest {
  @Test
  void valuesAreOrderedByUnsignedBytes() {
    List<ByteString> values = new ArrayList<>();
    for (int common : List.of(0, 1, 7, 8, 9, 300)) {
      for (String end : List.of("", "00", "7f", "80", "ff00")) {
        values.add(ByteString.fromHex("ee" + "61".repeat(common) + end).substring(1));
      }
    }
    for (ByteString a : values) {
      for (ByteString b : values) {
        assertThat(Integer.signum(ValueOrder.compare(a, b)))
            .isEqualTo(
                Integer.signum(ByteString.unsignedLexicographicalComparator().compare(a, b)));
      }
    }
  }
}
