package io.balsa.kv.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class UserTextTest {
  private static final String FORGED = "a\n\r\033[1m\u009b" + (char) 0x202e + (char) 0xdcff;

  @Test
  void lineHasNoControlsOrInvisibleCharacters() {
    String line = UserText.line(FORGED);
    assertThat(line).isEqualTo("a\\n\\r\\x1b[1m\\u009b\\" + "u202e\\xff");
    assertThat(UserText.line(line)).isEqualTo(line);
    assertThat(UserText.line("Zoë 鍵 \"a\\b\"")).isEqualTo("Zoë 鍵 \"a\\b\"");
  }

  @Test
  void exactTextTellsALineBreakFromItsEscapeSequence() {
    assertThat(UserText.exact("\n")).isNotEqualTo(UserText.exact("\\n"));
  }

  @Test
  void jsonKeepsItsMeaning() {
    assertThat(UserText.json("\"\177" + Character.toString(0xe0041) + "\\n\""))
        .isEqualTo("\"\\u007f\\udb40\\udc41\\n\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/a/b", "", "a b", "it's", "$(echo x)", "*", "~", "a\n'\\\"\033b"})
  void shellReadsTheSameWord(String text) throws IOException {
    Process shell =
        new ProcessBuilder("bash", "-c", "printf '<%s>' " + UserText.shellWord(text)).start();
    assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .isEqualTo("<" + text + ">");
  }
}
