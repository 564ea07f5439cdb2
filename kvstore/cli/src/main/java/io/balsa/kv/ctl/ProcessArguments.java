package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.ByteText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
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
    List<String> all = split(Files.readAllBytes(COMMAND_LINE));
    return all.subList(all.size() - decoded.length, all.size());
  }

  private static List<String> split(byte[] commandLine) {
    List<String> arguments = new ArrayList<>();
    ByteArrayOutputStream argument = new ByteArrayOutputStream();
    for (byte b : commandLine) {
      if (b == 0) {
        arguments.add(ByteText.decode(argument.toByteArray()));
        argument.reset();
      } else {
        argument.write(b);
      }
    }
    return arguments;
  }
}
