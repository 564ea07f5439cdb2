package io.balsa.examples.process;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Creates the members of a new cluster from a snapshot. Stateless. */
public final class SnapshotRestore {
  private SnapshotRestore() {}

  /**
   * Creates the data directories of all members.
   *
   * @param tool {@code balsactl} or {@code etcdutl}
   * @param options further options of {@code snapshot restore}
   */
  public static void run(Path tool, Path snapshot, ClusterSpec cluster, String... options) {
    for (MemberSpec member : cluster.members()) {
      Trees.create(member.dir());
      List<String> arguments = new ArrayList<>(List.of("snapshot", "restore"));
      arguments.add(snapshot.toString());
      arguments.addAll(List.of(options));
      arguments.add("--name=" + member.name());
      arguments.add("--initial-cluster=" + cluster.initialCluster());
      arguments.add("--initial-advertise-peer-urls=" + member.peerUrl());
      arguments.add("--data-dir=" + member.dataDir());
      var unused = Programs.run(tool, arguments);
    }
  }
}
