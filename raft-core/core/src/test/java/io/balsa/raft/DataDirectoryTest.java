package io.balsa.raft;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The directory of a log belongs to one node. */
@Tag("slow")
final class DataDirectoryTest {
  @TempDir private Path directory;

  @Test
  void hostRefusesTheDirectoryOfAnotherNodeAndReleasesIt() {
    start("n1").close();

    assertThatThrownBy(() -> start("n2"))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageStartingWith("the log belongs to node n1")
        .hasMessageContaining("so n2 can't use it");

    start("n1").close();
  }

  @Test
  void damagedIdentityIsRefused() throws IOException {
    start("n1").close();
    Path identity = directory.resolve("identity");
    byte[] bytes = Files.readAllBytes(identity);
    bytes[8] ^= 1;
    Files.write(identity, bytes);

    assertThatThrownBy(() -> start("n1"))
        .isInstanceOf(DataCorruptionException.class)
        .hasMessageContaining(identity.toString());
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
