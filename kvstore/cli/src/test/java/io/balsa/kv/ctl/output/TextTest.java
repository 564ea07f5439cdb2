package io.balsa.kv.ctl.output;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.server.config.GoDuration;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TextTest {

  @Test
  void anyBytesSurviveDecodingAndEncoding() throws IOException {
    Random random = new Random(7);
    for (int i = 0; i < 2000; i++) {
      byte[] bytes = new byte[random.nextInt(12)];
      random.nextBytes(bytes);
      if (i % 2 == 0) {
        bytes =
            ("aż€𝄞" + new String(bytes, StandardCharsets.UTF_8)).getBytes(StandardCharsets.UTF_8);
      }
      String text = ByteText.decode(bytes);
      assertThat(ByteText.encode(text).toByteArray()).isEqualTo(bytes);
      ByteArrayOutputStream written = new ByteArrayOutputStream();
      try (Writer writer = ByteText.writer(written)) {
        writer.write(text);
      }
      assertThat(written.toByteArray()).isEqualTo(bytes);
    }
  }

  /** The expected texts are those of Go's strconv.Quote. */
  @Test
  void quotesLikeGo() {
    byte[] bytes = {'a', '"', '\\', '\n', 7, 0, (byte) 0xff, (byte) 0xc5, (byte) 0xbc, ' ', '\''};
    String quoted = QuotedText.quote(ByteString.copyFrom(bytes));
    assertThat(quoted).isEqualTo("\"a\\\"\\\\\\n\\a\\x00\\xffż '\"");
    assertThat(ByteText.encode(QuotedText.unquote(quoted)).toByteArray()).isEqualTo(bytes);
    assertThat(QuotedText.quote("\u00a0\u200b\ue000\ud834\udd1e"))
        .isEqualTo("\"\\u00a0\\u200b\\ue000𝄞\"");
  }

  @Test
  void splitsQuotedWords() {
    assertThat(QuotedText.words("put  'my key' \"a\\tb \\\"c\\\" \\u00e9\" --lease=1f \"\""))
        .isEqualTo(List.of("put", "my key", "a\tb \"c\" é", "--lease=1f", ""));
    assertThatThrownBy(() -> QuotedText.words("put \"\\q\"")).hasMessageContaining("\\q");
  }

  @Test
  void drawsTable() {
    TextTable table =
        new TextTable(
            List.of("ID", "is_leader"), List.of(List.of("12345", "true"), List.of("ż", "")));
    assertThat(table.toString())
        .isEqualTo(
            """
            ┌───────┬───────────┐
            │  ID   │ IS LEADER │
            ├───────┼───────────┤
            │ 12345 │      true │
            │     ż │           │
            └───────┴───────────┘
            """);
    assertThat(table.simple()).isEqualTo("12345, true\nż, \n");
  }

  @ParameterizedTest
  @CsvSource({
    "7,7 B",
    "999,999 B",
    "1500,1.5 kB",
    "9960,10 kB",
    "20480,20 kB",
    "2147483648,2.1 GB"
  })
  void formatsSizes(long bytes, String text) {
    assertThat(Output.bytes(bytes)).isEqualTo(text);
  }

  @ParameterizedTest
  @CsvSource({
    "0,0s",
    "15,15ns",
    "1500,1.5µs",
    "6838221,6.838221ms",
    "1234567891,1.234567891s",
    "62500000000,1m2.5s",
    "3600000000000,1h0m0s"
  })
  void formatsDurationsLikeGo(long nanos, String text) {
    assertThat(GoDuration.format(Duration.ofNanos(nanos))).isEqualTo(text);
    assertThat(GoDuration.parse(text)).isEqualTo(Duration.ofNanos(nanos));
  }
}
