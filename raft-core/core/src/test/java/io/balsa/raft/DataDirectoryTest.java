package io.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The directory of a log belongs to one node. */
final class DataDirectoryTest {
  @TempDir private Path directory;

  @Test
  void hostRefusesTheDirectoryOfAnotherNodeAndReleasesIt() {
    start("n1").close();

    assertThatThrownBy(() -> start("n2"))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageStartingWith("the log in " + directory + " belongs to node n1, so n2 can't");

    start("n1").close();
  }

  @Test
  void damagedIdIsWrittenAgain() throws IOException {
    start("n1").close();
    Path owner = directory.resolve("owner");
    String line = Files.readString(owner);
    Files.writeString(owner, line.replace("n1", "n2"));

    start("n1").close();
    assertThat(owner).hasContent(line);
  }

  private RaftHost start(String name) {
    NodeId self = NodeId.of(name);
    return RaftHost.builder(self)
        .transport(new MemoryNetwork().transport(self))
        .logStore(FileLogStore.at(directory))
        .snapshotStore(new MemorySnapshotStore())
        .start();
  }
}
