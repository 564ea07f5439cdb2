package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The files of etcd that remain in the directories of converted members. */
record SavedEtcdFiles(Cluster store) {
  /** Kills the members, and moves etcd's files out of their data directories. */
  static SavedEtcdFiles takeFrom(Cluster store) throws IOException {
    store.kill(store.running());
    for (ClusterMember member : store.members()) {
      for (String part : List.of("member/snap", "member/wal")) {
        Path target = Trees.create(saved(member).resolve(part));
        try (Stream<Path> files = Files.list(member.dataDir().resolve(part))) {
          for (Path file : files.filter(SavedEtcdFiles::isData).toList()) {
            String name = file.getFileName().toString();
            Files.move(file, target.resolve(name.equals("db.outdated") ? "db" : name));
          }
        }
      }
    }
    return new SavedEtcdFiles(store);
  }

  /**
   * Returns whether a file holds etcd's data. False for etcd's preallocated segment, and for the directory that keeps etcd from
   * starting.
   */
  private static boolean isData(Path file) {
    return Files.isRegularFile(file) && !file.toString().endsWith(".tmp");
  }

  /** Kills the members, and returns their data directories to the state in which etcd has left them. */
  void putBack() throws IOException {
    store.kill(store.running());
    for (ClusterMember member : store.members()) {
      Trees.deleteContents(member.dataDir());
      Trees.copy(saved(member).resolve("member"), member.dataDir().resolve("member"));
    }
  }

  private static Path saved(ClusterMember member) {
    return member.dir().resolve("etcd");
  }
}
