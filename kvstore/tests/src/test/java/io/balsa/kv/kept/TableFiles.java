package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** RocksDB's table files in a directory, at one moment. */
record TableFiles(Path dir, Map<Path, String> formats) {
  private static final int FOOTER_BYTES = 53;
  private static final int VERSION_OFFSET = 41;

  static TableFiles in(Path dir) throws IOException {
    Map<Path, String> formats = new TreeMap<>();
    try (Stream<Path> files = Files.walk(dir)) {
      for (Path file : files.filter(each -> each.toString().endsWith(".sst")).toList()) {
        ByteBuffer table = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        int footer = table.limit() - FOOTER_BYTES;
        formats.put(
            file,
            "version " + table.getInt(footer + VERSION_OFFSET) + ", checksum " + table.get(footer));
      }
    }
    return new TableFiles(dir, formats);
  }

  /** Asserts that tables were written since, and in the format of the old ones, so that their release can still read them. */
  void assertNewOnesHaveTheSameFormat() throws IOException {
    Map<Path, String> added = new TreeMap<>(in(dir).formats());
    added.keySet().removeAll(formats.keySet());
    assertThat(added.values())
        .as("new tables in %s", dir)
        .isNotEmpty()
        .isSubsetOf(formats.values());
  }
}
