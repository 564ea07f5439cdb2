package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Internal;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** The files of Unix sockets, which outlast a process that is killed. Stateless. */
@Internal
public final class SocketFiles {
  /** The maximum length of a socket's path: Linux's limit, less one byte that Java doesn't use. */
  private static final int PATH_BYTES_MAX = 106;

  // S_IFMT and S_IFSOCK in a file's mode.
  private static final int TYPE_MASK = 0xf000;
  private static final int TYPE_SOCKET = 0xc000;

  private SocketFiles() {}

  /**
   * Frees a path for a listening socket: deletes an empty file, or a socket on which no process listens. Accesses the disk.
   *
   * @throws IOException if the path is too long, a process listens there, or another kind of file exists
   */
  public static void free(Path file) throws IOException {
    if (file.toString().getBytes(StandardCharsets.UTF_8).length > PATH_BYTES_MAX) {
      throw new BindException(
          "the path has more than " + PATH_BYTES_MAX + " bytes; use a shorter or a relative one");
    }
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    var kind = Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    if (kind.isOther() && isSocket(file)) {
      requireUnused(file);
    } else if (!kind.isRegularFile() || kind.size() > 0) {
      throw new BindException("the file exists and isn't a socket; remove it, or use another path");
    }
    Files.deleteIfExists(file);
  }

  /** Tells a socket from a pipe or device, where the file system has those. */
  private static boolean isSocket(Path special) throws IOException {
    return !special.getFileSystem().supportedFileAttributeViews().contains("unix")
        || ((int) Files.getAttribute(special, "unix:mode") & TYPE_MASK) == TYPE_SOCKET;
  }

  private static void requireUnused(Path file) throws IOException {
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      probe.configureBlocking(false);
      probe.connect(UnixDomainSocketAddress.of(file));
    } catch (ConnectException refused) {
      return;
    }
    throw new BindException("Address already in use");
  }
}
