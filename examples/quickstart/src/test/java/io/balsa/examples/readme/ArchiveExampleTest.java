package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** docs/library/operations.md contains the code between the markers. */
@Timeout(60)
class ArchiveExampleTest {
  private static final NodeId N1 = NodeId.of("n1");

  // example:archive
  /** Call this on each node, with the same directory and timeline, such as Timeline.first("counter-1"). */
  static Archiver archive(RaftNode<?> node, Path shared, Timeline timeline) {
    Archive archive = new Archive(ObjectStore.directory(shared), Optional.empty());
    return Archiver.start(node, archive, timeline);
  }

  /** Creates a node's directory for the new timeline id. The moment is LogPoint.LATEST, ofTime or ofIndex. */
  static LogPoint restore(Path shared, LogPoint moment, String id, List<NodeId> voters, Path data)
      throws IOException {
    TimelineReader reader =
        new Archive(ObjectStore.directory(shared), Optional.empty()).readAt(moment.timeMillis());
    try (var log = FileLogStore.at(data.resolve("log"));
        var snapshots = FileSnapshotStore.at(data.resolve("snapshots"))) {
      return reader.restoreNode(
          new Counter(), moment, id, log, snapshots, GroupId.DEFAULT, Membership.ofVoters(voters));
    }
  }

  // example:end

  @Test
  void restoredGroupContinuesInNewTimeline(@TempDir Path dir) throws IOException {
    Path shared = dir.resolve("archive");
    Timeline first = Timeline.first("counter-1");
    assertThat(addFive(dir.resolve("lost"), shared, first)).isEqualTo(5);

    LogPoint last = restore(shared, LogPoint.LATEST, "counter-2", List.of(N1), dir.resolve("new"));
    assertThat(addFive(dir.resolve("new"), shared, first.branch("counter-2", last.index())))
        .isEqualTo(10);
  }

  private static long addFive(Path data, Path shared, Timeline timeline) {
    Counter counter = new Counter();
    try (RaftNode<Long> node =
            RaftNode.builder(N1, counter)
                .initialVoters(List.of(N1))
                .transport(new MemoryNetwork().transport(N1))
                .logStore(FileLogStore.at(data.resolve("log")))
                .snapshotStore(FileSnapshotStore.at(data.resolve("snapshots")))
                .start()
                .bootstrap();
        Archiver archiver = archive(node, shared, timeline)) {
      node.awaitLeader(Duration.ofSeconds(30));
      archiver.flush().join();
      EmbeddingExample.add(node, 5);
      archiver.flush().join();
      return EmbeddingExample.read(node, counter);
    }
  }
}
