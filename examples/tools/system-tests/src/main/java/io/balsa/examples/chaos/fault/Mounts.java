package io.balsa.examples.chaos.fault;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Small file systems for members' data, so that a fault can fill or freeze them. Unmounted on close and when this JVM exits. */
public final class Mounts implements AutoCloseable {
  private static final String SIZE = "size=256m";

  private final List<Path> mounted = new ArrayList<>();
  private final ExitHook exitHook = new ExitHook("unmount-chaos", this::unmountAll);

  private boolean closed;

  public Mounts() {
    exitHook.register();
  }

  /** Mounts a file system for the last initial member if a fault needs it. Must run before the member starts. */
  public static Mounts mount(Cluster cluster, List<Fault> faults) {
    Mounts mounts = new Mounts();
    if (!faults.contains(DiskFaults.FULL_DISK)) {
      return mounts;
    }
    List<ClusterMember> initial = cluster.members();
    Path dir = Trees.create(initial.get(initial.size() - 1).dataDir());
    if (Programs.onPath("mount").isPresent()
        && ExternalTools.succeeds(
            List.of("mount", "-t", "tmpfs", "-o", SIZE, "none", dir.toString()))) {
      mounts.mounted.add(dir);
    }
    return mounts;
  }

  /**
   * Mounts a new ext4 file system, which, unlike tmpfs, can be frozen. Its sparse image remains next to the directory.
   *
   * @param size such as {@code 1G}
   */
  public synchronized void mountImage(Path dir, String size) {
    if (closed) {
      throw new HarnessException("interrupted");
    }
    String image = Trees.create(dir) + ".img";
    run("mkfs.ext4", "-q", "-m0", image, size);
    mounted.add(dir); // Ctrl-C can end the command after it has mounted the image.
    run("mount", "-o", "loop,nobarrier,noinit_itable", image, dir.toString());
  }

  /** Blocks all writes to the file system that this object has mounted at the directory. Returns the action that unblocks them. */
  public synchronized Runnable freeze(Path dir) {
    requireOwn(dir);
    run("fsfreeze", "--freeze", dir.toString());
    return () -> thaw(dir);
  }

  /**
   * Fills the file system that this object has mounted at the directory, except for {@code freeBytes}. Returns the action that
   * frees the space.
   */
  public synchronized Runnable fill(Path dir, long freeBytes) {
    requireOwn(dir);
    Path ballast = dir.resolve("ballast");
    long bytes = dir.toFile().getUsableSpace() - freeBytes;
    // Ignore the exit code. If the member uses some of the space first, fallocate fails, but keeps
    // the space that it has allocated.
    var _ =
        ExternalTools.succeeds(
            List.of("fallocate", "-l", Long.toString(bytes), ballast.toString()));
    if (ballast.toFile().length() < bytes / 2) {
      throw new HarnessException("fallocate can't fill " + dir);
    }
    return () -> Trees.delete(ballast);
  }

  /**
   * Fails unless this object has mounted a file system at the directory. Otherwise, a fault would hit one of the machine's own
   * file systems.
   */
  private void requireOwn(Path dir) {
    if (!mounted.contains(dir) || !isMounted(dir)) {
      throw new HarnessException(dir + " isn't a file system of this run");
    }
  }

  private synchronized void thaw(Path dir) {
    if (isMounted(dir) && Programs.onPath("fsfreeze").isPresent()) {
      var _ = ExternalTools.succeeds(List.of("fsfreeze", "--unfreeze", dir.toString()));
    }
  }

  private static void run(String program, String... arguments) {
    var _ = Programs.run(Programs.requireOnPath(program), List.of(arguments));
  }

  /** Returns the members whose data is on a separate file system. */
  static List<ClusterMember> of(Cluster cluster) {
    return cluster.members().stream().filter(member -> isMounted(member.dataDir())).toList();
  }

  private static boolean isMounted(Path dir) {
    try {
      return !Files.getFileStore(dir).equals(Files.getFileStore(dir.getParent()));
    } catch (IOException e) {
      return false; // The directory doesn't exist yet.
    }
  }

  @Override
  public void close() {
    unmountAll();
    exitHook.remove();
  }

  private synchronized void unmountAll() {
    closed = true;
    for (Path dir : mounted) {
      thaw(dir); // Otherwise, even a killed member couldn't exit.
      // A lazy unmount succeeds even while a member is still exiting.
      var _ = ExternalTools.succeeds(List.of("umount", "-l", dir.toString()));
    }
    mounted.clear();
  }
}
