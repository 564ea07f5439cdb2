package io.balsa.raft.file.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code owner} in the directory of a log store. It names the node whose votes and acknowledgements the log
 * contains, in one line such as {@code balsa node n1, checksum 0123abcd}.
 */
public final class OwnerFile {
  private static final Logger log = LoggerFactory.getLogger(OwnerFile.class);
  private static final String NAME = "owner";
  private static final Pattern LINE =
      Pattern.compile("balsa node ([!-~]+), checksum [0-9a-f]{8}\n");
  private static final int BYTES_MAX = 200;

  private OwnerFile() {}

  /** Implements {@link io.balsa.raft.spi.LogStore#claim}. The caller must have locked the directory. */
  public static void claim(Disk disk, Path directory, NodeId node) {
    Path file = directory.resolve(NAME);
    try {
      Optional<String> owner = disk.exists(file) ? read(disk, file) : Optional.empty();
      if (owner.isEmpty()) {
        disk.replace(directory, NAME, line(node.value()).getBytes(ISO_8859_1));
      } else if (!owner.get().equals(node.value())) {
        throw new InvalidConfigException(
            ("the log in %1$s belongs to node %2$s, so %3$s can't use it: it may contain votes of %2$s."
                    + " Start %3$s with its own directory, or with an empty one if %3$s is new")
                .formatted(directory, owner.get(), node));
      }
    } catch (IOException e) {
      throw new StorageException("can't use " + file + ": " + e, e);
    }
  }

  /** Returns nothing if the file is damaged. The log itself is complete without it. */
  private static Optional<String> read(Disk disk, Path path) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES_MAX);
    try (Disk.File file = disk.open(path, Disk.Access.READ)) {
      file.readFully(bytes, 0);
    }
    String text = new String(bytes.array(), 0, bytes.position(), ISO_8859_1);
    Matcher parts = LINE.matcher(text);
    if (parts.matches() && text.equals(line(parts.group(1)))) {
      return Optional.of(parts.group(1));
    }
    log.warn("{} is damaged; writing it again with the id of this node. No data is lost", path);
    return Optional.empty();
  }

  private static String line(String owner) {
    CRC32C crc = new CRC32C();
    crc.update(owner.getBytes(ISO_8859_1));
    return String.format("balsa node %s, checksum %08x\n", owner, crc.getValue());
  }
}
