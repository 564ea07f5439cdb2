package io.balsa.kv.embedded;

import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.LoopbackPorts;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The directory of an embedded store, with a subdirectory for each member. The file {@code ports} contains the members'
 * ports, because a member must keep its address. A temporary directory is deleted on {@link #close}.
 */
final class StoreDirectory implements AutoCloseable {
  private static final String PORTS = "ports";

  private final Path dir;
  private final boolean isTemporary;

  private StoreDirectory(Path dir, boolean isTemporary) {
    this.dir = dir;
    this.isTemporary = isTemporary;
  }

  /** @param given the directory of a permanent store; empty for a temporary one */
  static StoreDirectory open(Optional<Path> given) {
    try {
      return given.isPresent()
          ? new StoreDirectory(PrivateFiles.createDirectories(given.get()), false)
          : new StoreDirectory(Files.createTempDirectory("balsa-store-"), true);
    } catch (IOException e) {
      throw new StartupException("can't create the directory of the embedded store: " + e, e);
    }
  }

  boolean isTemporary() {
    return isTemporary;
  }

  Path member(int number) {
    return dir.resolve("m" + number);
  }

  /** Reserves the ports of the previous start or, at the first start, any free ports. */
  LoopbackPorts reservePorts(int count) {
    Path file = dir.resolve(PORTS);
    try {
      if (!Files.exists(file)) {
        LoopbackPorts ports = LoopbackPorts.reserve(Collections.nCopies(count, 0));
        Files.writeString(
            file, ports.ports().stream().map(String::valueOf).collect(Collectors.joining("\n")));
        return ports;
      }
      List<Integer> previous = Files.readAllLines(file).stream().map(Integer::valueOf).toList();
      if (previous.size() != count) {
        throw new StartupException(
            "the embedded store in %s has %d members, not %d"
                .formatted(dir, previous.size() / 2, count / 2));
      }
      return LoopbackPorts.reserve(previous);
    } catch (IOException | NumberFormatException e) {
      throw new StartupException("can't read or write " + file + ": " + e, e);
    }
  }

  @Override
  public void close() {
    if (!isTemporary) {
      return;
    }
    try {
      Disk.ofSystem().deleteAll(dir);
    } catch (IOException e) {
      throw new UncheckedIOException("can't delete the temporary directory " + dir, e);
    }
  }
}
