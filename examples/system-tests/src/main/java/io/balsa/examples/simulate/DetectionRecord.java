package io.balsa.examples.simulate;

import io.balsa.kv.testkit.process.HarnessException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a planted bug was detected, according to {@code docs/internals/simulator.md}: the violated property, and the number of seeds.
 * {@code --list-bugs} prints these records instead of searching for the bugs again.
 */
record DetectionRecord(String foundBy, String seeds) {
  static final DetectionRecord NONE = new DetectionRecord("?", "?");

  private static final Pattern ROW =
      Pattern.compile("\\| `(\\w+)` \\| [^|]* \\| ([^|]*) \\| ([^|]*) \\|");

  /** Returns the records by bug name. */
  static Map<String, DetectionRecord> read(Path root) {
    Map<String, DetectionRecord> records = new TreeMap<>();
    try {
      for (String line : Files.readAllLines(root.resolve("docs/internals/simulator.md"))) {
        Matcher row = ROW.matcher(line);
        if (row.matches()) {
          records.put(
              row.group(1), new DetectionRecord(row.group(2).strip(), row.group(3).strip()));
        }
      }
      return records;
    } catch (IOException e) {
      throw new HarnessException("can't read docs/internals/simulator.md: " + e.getMessage(), e);
    }
  }
}
