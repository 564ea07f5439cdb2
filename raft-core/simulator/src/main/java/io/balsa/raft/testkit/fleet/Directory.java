package io.balsa.raft.testkit.fleet;

import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** A data directory, which the operator can move between hosts. */
final class Directory {
  static final Path ROOT = Path.of("/data");

  final SimDisk disk;

  /** The last replica of each group that has run here. */
  final Map<Long, ChainMachine> replicas = new HashMap<>();

  /** The name of the first host that has started with this directory, or "". */
  String owner = "";

  long cluster;

  /** Whether a bit in this directory was ever flipped. */
  boolean wasDamaged;

  Directory(World world, String label) {
    disk = new SimDisk(world, label);
  }

  /** Returns whether there are files under this name, such as the damaged files that a repair has set aside. */
  boolean has(String name) {
    return disk.files().files().stream().anyMatch(file -> file.startsWith(ROOT.resolve(name)));
  }

  /** Returns how many logs repairs have kept for good, because they may be the only copy of some commands. */
  long keptLogs() {
    return countLogs("kept");
  }

  /** Returns whether a repair has set the whole log aside. */
  boolean hasFormerLog() {
    return countLogs("(kept|damaged)") > 0;
  }

  private long countLogs(String kind) {
    String folder = "/data/(log\\.%1$s-\\d+|superseded/all\\.%1$s-\\d+/log)".formatted(kind);
    return disk.files().files().stream()
        .map(file -> String.valueOf(file.getParent()))
        .filter(parent -> parent.matches(folder))
        .distinct()
        .count();
  }

  Directory copy(World world) {
    Directory copy = new Directory(world, "copy");
    copy.disk.restore(disk.copy());
    copy.owner = owner;
    copy.wasDamaged = wasDamaged;
    return copy;
  }
}
