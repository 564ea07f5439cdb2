package io.balsa.kv.server.config;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Divides the file descriptors of the process, so that clients can't use those that the member needs (decision 37).
 * Immutable.
 *
 * @param limit the maximum number of open files of the process
 */
public record DescriptorPlan(int limit) {
  private static final int LIMIT_MIN = 1024;

  /** The limit of open files to assume if {@code /proc} doesn't tell it. This is the limit of a JVM on macOS. */
  private static final int LIMIT_ASSUMED = 10_240;

  private static final Pattern SOFT_LIMIT = Pattern.compile("Max open files +([0-9]+)");

  /** The descriptors reserved for the JVM and its libraries, listening sockets, snapshots, and up to six connections for each peer. */
  private static final int PROCESS_FILES = 192;

  /** The Raft log and the state each get the limit of open files divided by this number. */
  private static final int STORAGE_FRACTION = 8;

  /** More files than RocksDB ever has. If both the descriptors and the memory suffice for this number, it needs no limit. */
  private static final int STATE_FILES_AMPLE = 32_768;

  /** @throws UsageException if the limit is too low */
  public DescriptorPlan {
    if (limit < LIMIT_MIN) {
      throw new UsageException(
          "the process may open only %d files, but a member needs %d: raise the limit (ulimit -n)"
              .formatted(limit, LIMIT_MIN));
    }
  }

  /** Reads the limit from {@code /proc}, because loading the JVM's management classes would delay the start. */
  static DescriptorPlan ofProcess() {
    try {
      Matcher soft = SOFT_LIMIT.matcher(Files.readString(Path.of("/proc/self/limits")));
      return new DescriptorPlan(soft.find() ? Integer.parseInt(soft.group(1)) : LIMIT_ASSUMED);
    } catch (IOException e) {
      return new DescriptorPlan(LIMIT_ASSUMED);
    }
  }

  /** The files that RocksDB may keep open, or -1 for all. Only with -1 does RocksDB check every file at the start. */
  int stateFiles(MemoryPlan memory) {
    int files = Math.min(limit / STORAGE_FRACTION, memory.stateFilesMax());
    return files < STATE_FILES_AMPLE ? files : KvStateConfig.UNLIMITED_OPEN_FILES;
  }

  /**
   * Returns the file descriptors that remain for connections to the client, HTTP and metrics ports, and for the threads that
   * serve them.
   */
  public int clientConnections() {
    return limit - PROCESS_FILES - NettyTransport.STRANGERS_MAX - 2 * (limit / STORAGE_FRACTION);
  }
}
