package io.balsa.raft.testkit.server;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.disk.InterceptedDisk;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A disk on which the log, the snapshots and the states of a server are mount points, with the errors of Linux. */
final class SeparateVolumes extends InterceptedDisk {
  private static final List<Path> MOUNT_POINTS =
      Stream.of("log", "snapshots", "state").map(Servers.DATA::resolve).toList();

  SeparateVolumes(Disk disk) {
    super(disk);
  }

  @Override
  protected boolean intercept(Call call) {
    return false;
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    rejectMountPoint(from);
    if (MOUNT_POINTS.stream()
        .anyMatch(volume -> from.startsWith(volume) != to.startsWith(volume))) {
      throw new AtomicMoveNotSupportedException(
          from.toString(), to.toString(), "Invalid cross-device link");
    }
    super.rename(from, to);
  }

  @Override
  public void deleteAll(Path root) throws IOException {
    rejectMountPoint(root);
    super.deleteAll(root);
  }

  private static void rejectMountPoint(Path path) throws IOException {
    if (MOUNT_POINTS.contains(path)) {
      throw new IOException(path + ": Device or resource busy");
    }
  }
}
