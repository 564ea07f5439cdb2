package io.balsa.kv.testkit.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads the end of a program's log file, for error messages and progress reports. */
public final class LogTail {
  private static final int LINES = 15;
  private static final int FILTERED_LINES = 100;

  private LogTail() {}

  /** Returns the last lines, oldest first, or one line with the reason if the file can't be read. */
  public static List<String> of(Path file) {
    return of(file, line -> true, LINES);
  }

  private static List<String> of(Path file, Predicate<String> filter, int linesMax) {
    ArrayDeque<String> tail = new ArrayDeque<>(LINES);
    // Latin-1 can decode any bytes, even if the file ends in the middle of a UTF-8 character.
    try (Stream<String> lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
      lines
          .filter(filter)
          .forEachOrdered(line -> {
            if (tail.size() == linesMax) {
              tail.removeFirst();
            }
            tail.addLast(line);
          });
      return List.copyOf(tail);
    } catch (IOException e) {
      return List.of("(no log: " + e + ")");
    }
  }

  /** Returns the last lines, indented under a heading, to append to an error message. */
  public static String print(String name, Path log) {
    return format(name, of(log));
  }

  /** Like {@link #print(String, Path)}, for the lines on one subject. */
  public static String print(String name, Path log, Predicate<String> filter) {
    return format(name, of(log, filter, FILTERED_LINES));
  }

  private static String format(String name, List<String> lines) {
    String indent = System.lineSeparator() + "    | ";
    return System.lineSeparator() + "  log of " + name + ":" + indent + String.join(indent, lines);
  }

  /** Returns the last message, to show what a program is doing. */
  public static String latestMessage(Path log) {
    List<String> tail = of(log);
    return tail.isEmpty() ? "its process is starting" : message(tail.get(tail.size() - 1));
  }

  /** Returns the message of a log line of Balsa or Kubernetes, without its time, level, thread and source. */
  static String message(String line) {
    return line.replaceFirst("^\\S+Z +[A-Z]+ +\\[[^]]*] [^:]*: |^[IWEF][0-9]{4} [^]]*] ", "");
  }
}
