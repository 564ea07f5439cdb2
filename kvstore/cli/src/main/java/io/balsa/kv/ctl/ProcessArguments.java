package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.ByteText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * The arguments with their original bytes. Java decodes them in the encoding of the locale: in a container without a locale, it
 * replaces each letter outside ASCII with a question mark. Stateless.
 */
final class ProcessArguments {
  private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");
  private static final char ASCII_MAX = 0x7f;

  private ProcessArguments() {}

  static List<String> of(String[] decoded) throws IOException {
    boolean mayBeDamaged =
        Arrays.stream(decoded)
            .anyMatch(text -> text.chars().anyMatch(c -> c == '?' || c > ASCII_MAX));
    if (!mayBeDamaged || !Files.isReadable(COMMAND_LINE)) {
      return List.of(decoded);
    }
    // A zero byte ends each argument, so the last element is empty.
    List<String> all = List.of(ByteText.decode(Files.readAllBytes(COMMAND_LINE)).split("\0", -1));
    return all.subList(all.size() - 1 - decoded.length, all.size() - 1);
  }
}
