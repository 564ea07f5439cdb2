package io.balsa.examples.chaos.fault;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Small file systems for members' data, so that a fault can fill them. Unmounted on close and when this JVM exits. */
public final class Mounts implements AutoCloseable {
  private static final String SIZE = "size=256m";

  private final List<Path> mounted = new ArrayList<>();
  private final ExitHook exitHook = new ExitHook("unmount-chaos", this::unmountAll);

  private Mounts() {}

  /** Mounts a file system for the last initial member if a fault needs it. Must run before the member starts. */
  public static Mounts mount(Cluster cluster, List<Fault> faults) {
    Mounts mounts = new Mounts();
    if (!faults.contains(DiskFaults.FULL_DISK)) {
      return mounts;
    }
    mounts.exitHook.register();
    List<ClusterMember> initial = cluster.members();
    Path dir = Trees.create(initial.get(initial.size() - 1).dataDir());
    if (Programs.onPath("mount").isPresent()
        && ExternalTools.succeeds(
            List.of("mount", "-t", "tmpfs", "-o", SIZE, "none", dir.toString()))) {
      mounts.mounted.add(dir);
    }
    return mounts;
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
    for (Path dir : mounted) {
      // A lazy unmount succeeds even while a member is still exiting.
      var unused = ExternalTools.succeeds(List.of("umount", "-l", dir.toString()));
    }
    mounted.clear();
  }
}
