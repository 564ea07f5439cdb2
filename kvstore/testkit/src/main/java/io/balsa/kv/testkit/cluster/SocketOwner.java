package io.balsa.kv.testkit.cluster;

import io.balsa.kv.testkit.process.HarnessException;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** Determines whether a process has opened a local connection. Uses {@code /proc}, which only Linux has. Stateless. */
final class SocketOwner {
  private static final List<Path> TABLES =
      List.of(Path.of("/proc/self/net/tcp"), Path.of("/proc/self/net/tcp6"));

  // The columns are: number, local address, remote address, state, and others up to the inode.
  private static final int LOCAL = 1;
  private static final int REMOTE = 2;
  private static final int INODE = 9;

  private SocketOwner() {}

  static void requireSupport() {
    if (!Files.isReadable(TABLES.get(0))) {
      throw new HarnessException("only Linux shows which member has opened a connection");
    }
  }

  /** Returns the name of the other end of an accepted connection, as in {@code /proc/PID/fd}. */
  static String remoteSocket(Socket accepted) {
    String local = ":%04X".formatted(accepted.getPort());
    String remote = ":%04X".formatted(accepted.getLocalPort());
    for (Path table : TABLES) {
      for (String line : lines(table)) {
        String[] columns = line.strip().split("\\s+");
        if (columns.length > INODE
            && columns[LOCAL].endsWith(local)
            && columns[REMOTE].endsWith(remote)) {
          return "socket:[" + columns[INODE] + "]";
        }
      }
    }
    return "closed";
  }

  private static List<String> lines(Path table) {
    try {
      return Files.readAllLines(table);
    } catch (IOException e) {
      return List.of(); // Without IPv6, the second table doesn't exist.
    }
  }

  /** Returns whether the process has an open socket with this name. */
  static boolean owns(long pid, String socket) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
      for (Path file : files) {
        if (socket.equals(target(file))) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      return false; // The process has exited.
    }
  }

  private static String target(Path file) throws IOException {
    try {
      return Files.readSymbolicLink(file).toString();
    } catch (NoSuchFileException e) {
      return "closed";
    }
  }
}
