package io.balsa.kv.server.directory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The user who runs a member. Root gives this user the files that it writes for the member. Immutable. */
public final class FileOwner {
  /** Leaves all files to the user who writes them. */
  public static final FileOwner WRITER = new FileOwner(0, 0);

  private final int user;
  private final int group;

  private FileOwner(int user, int group) {
    this.user = user;
    this.group = group;
  }

  /** Returns the first owner of these paths who isn't root, if root runs this process. A missing path counts as its nearest parent. */
  public static FileOwner of(List<Path> paths) throws IOException {
    boolean isRoot = ProcessHandle.current().info().user().equals(Optional.of("root"));
    for (Path path : isRoot ? paths : List.<Path>of()) {
      Path existing = path.toAbsolutePath();
      while (existing.getParent() != null && !Files.exists(existing)) {
        existing = existing.getParent();
      }
      if (existing.getFileSystem().supportedFileAttributeViews().contains("unix")
          && Files.getAttribute(existing, "unix:uid") instanceof Integer user
          && Files.getAttribute(existing, "unix:gid") instanceof Integer group
          && user != 0) {
        return new FileOwner(user, group);
      }
    }
    return WRITER;
  }

  /** Hands over what root owns of a file, or of a directory and its content. Follows no link. */
  void receive(Path tree) throws IOException {
    if (user == 0 || !Files.exists(tree, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    try (Stream<Path> files = Files.walk(tree)) {
      // The content first, so that the user can't change a directory that root still works in.
      for (Path file : files.toList().reversed()) {
        receiveOnly(file);
      }
    }
  }

  /** Like {@link #receive}, without a directory's content. */
  void receiveOnly(Path file) throws IOException {
    if (user != 0 && Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(0)) {
      try {
        Files.setAttribute(file, "unix:gid", group, LinkOption.NOFOLLOW_LINKS);
        Files.setAttribute(file, "unix:uid", user, LinkOption.NOFOLLOW_LINKS);
      } catch (IOException e) {
        throw new IOException(
            "can't give %s to user %d, who owns the directory: %s. Run the command as that user"
                .formatted(file, user, e),
            e);
      }
    }
  }
}
