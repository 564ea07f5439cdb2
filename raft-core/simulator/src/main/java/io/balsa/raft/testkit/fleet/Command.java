package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A unique command.
 *
 * @param cluster the cluster for which it is meant
 * @param version the first version of the state machine that knows it
 */
record Command(long cluster, String group, long number, int version) {
  private static final Pattern ENCODED = Pattern.compile("<(-?\\d+) (\\w+) (\\d+) (\\d)>");

  Bytes encode() {
    return Bytes.utf8("<" + cluster + " " + group + " " + number + " " + version + ">");
  }

  static Command decode(Bytes encoded) {
    return findIn(encoded).findFirst().orElseThrow();
  }

  /** Returns the commands within any data, such as a log entry with the header of a session. */
  static Stream<Command> findIn(Bytes data) {
    return ENCODED
        .matcher(new String(data.toByteArray(), StandardCharsets.ISO_8859_1))
        .results()
        .map(fields ->
            new Command(
                Long.parseLong(fields.group(1)),
                fields.group(2),
                Long.parseLong(fields.group(3)),
                Integer.parseInt(fields.group(4))));
  }

  @Override
  public String toString() {
    return "#" + number;
  }
}
