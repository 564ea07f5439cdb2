package io.balsa.kv.kept;

import static io.balsa.kv.kept.ThreeHosts.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.server.stored.ReplicaRecords;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** What has happened to host c of {@link ThreeHosts} when all three are killed. Each leaves other files in c's directory. */
enum Incident {
  /** Nothing. The logs have the digests on which the replicas have agreed. */
  NONE("replicas/ID"),
  WITNESS("kind"),
  DIVERGED("replicas/ID"),
  DIVERGED_ON_FULL_DISK("replicas/ID"),
  DAMAGED("replicas/ID"),
  DAMAGED_AND_REPAIRED("superseded/gID-damaged-\\d+"),
  LOG_REPAIRED("log\\.damaged-\\d+"),
  OUTVOTED("replicas/ID"),
  OUTVOTED_ON_FULL_DISK("replicas/ID"),
  OUTVOTED_AND_REPAIRED("superseded/gID-outvoted-\\d+");

  /** The sum of the commands that the group has. */
  static final long TOTAL = 3;

  /** A command that only an outvoted replica has. */
  static final long LOST = 100;

  /** A file that the recorded directory of c must have, as a regular expression. ID stands for the id of the group. */
  private final String evidence;

  Incident(String evidence) {
    this.evidence = evidence;
  }

  String fileName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  boolean isOutvoted() {
    return name().startsWith("OUTVOTED");
  }

  void record(Kept kept, Path scratch) throws IOException {
    Path dir = scratch.resolve(fileName());
    try (ThreeHosts hosts = new ThreeHosts(dir, 0, this)) {
      hosts.start("a", "b", "c");
      hosts.admin().bootstrap();
      hosts.awaitReady();
      hosts.counter().add(1);
      hosts.admin().snapshot(GROUP);
      hosts.counter().add(2);
      hosts.awaitComparison();
      String id = hosts.groupId();
      String expected = evidence.replace("ID", id);
      cause(hosts, dir);
      hosts.await(
          this + " leaves " + expected,
          () -> !hosts.filesOfC(expected).isEmpty() && isRecordedIn(dir.resolve("c")));
      if (name().endsWith("REPAIRED")) {
        hosts.awaitReady();
      }
      assertThat(hosts.filesOfC(expected)).isNotEmpty();
      kept.write(fileName() + "-group", List.of(id));
      kept.zip(fileName(), dir);
    }
  }

  private boolean isRecordedIn(Path host) {
    try {
      ReplicaRecords records = ReplicaRecords.read(Disk.ofSystem(), host);
      return switch (this) {
        case DIVERGED, DIVERGED_ON_FULL_DISK -> records.diverged().containsValue(GROUP);
        case DAMAGED, OUTVOTED, OUTVOTED_ON_FULL_DISK -> records.damaged().containsValue(GROUP);
        case NONE, WITNESS, DAMAGED_AND_REPAIRED, LOG_REPAIRED, OUTVOTED_AND_REPAIRED -> true;
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void cause(ThreeHosts hosts, Path dir) throws IOException {
    hosts.hasRoomForCopies = name().endsWith("REPAIRED");
    switch (this) {
      case NONE, WITNESS -> {}
      case DIVERGED, DIVERGED_ON_FULL_DISK -> {
        hosts.faulty.add("c");
        hosts.counter().add(0);
      }
      case DAMAGED, DAMAGED_AND_REPAIRED -> {
        hosts.stop("c");
        for (Path snapshot : hosts.filesOfC("snapshots/" + hosts.groupId() + "\\.snapshot")) {
          byte[] content = Files.readAllBytes(snapshot);
          content[content.length - 1] ^= 1;
          Files.write(snapshot, content);
        }
        hosts.start("c");
      }
      case LOG_REPAIRED -> {
        hosts.stop("c");
        hosts.filesOfC("log/.*\\.wal").forEach(Trees::delete);
        hosts.start("c");
      }
      case OUTVOTED, OUTVOTED_ON_FULL_DISK, OUTVOTED_AND_REPAIRED -> outvote(hosts, dir);
    }
  }

  /** Rolls the disks of a and b back. */
  private static void outvote(ThreeHosts hosts, Path dir) throws IOException {
    Path images = dir.resolveSibling(dir.getFileName() + "-images");
    hosts.stop("a", "b", "c");
    Trees.copy(dir, images);
    hosts.start("a", "b", "c");
    hosts.awaitReady();
    hosts.counter().add(LOST);
    hosts.admin().snapshot(GROUP);
    hosts.stop("a", "b", "c");
    for (String host : List.of("a", "b")) {
      Trees.delete(dir.resolve(host));
      Trees.copy(images.resolve(host), dir.resolve(host));
    }
    hosts.start("a", "b");
    hosts.counter().add(0);
    hosts.awaitComparison();
    hosts.start("c");
  }
}
