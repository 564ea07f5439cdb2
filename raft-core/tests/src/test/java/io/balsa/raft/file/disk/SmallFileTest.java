package io.balsa.raft.file.disk;

import io.balsa.raft.testkit.storage.RandomCases;
import io.balsa.raft.testkit.storage.RecoveryWorkload;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** A replaced file holds its old or its new content after any failure. Options: {@code -Dcrash.cases=10000 -Dsim.first=1}. */
final class SmallFileTest {
  private static final Path DIRECTORY = Path.of("/member");

  private static final class Note extends RecoveryWorkload<String> {
    Note() {
      super(DIRECTORY, "");
    }

    @Override
    protected void run(Disk disk) throws Exception {
      try {
        disk.createDirectories(DIRECTORY);
        for (String text : new String[] {"first".repeat(110), "2nd", "third"}) {
          step(text, () -> disk.replace(DIRECTORY, "note", text.getBytes(StandardCharsets.UTF_8)));
        }
      } catch (IOException e) {
        throw new IOException(DIRECTORY + ": " + e.getMessage(), e); // callers add the file's name
      }
    }

    @Override
    protected String recover(Disk disk) throws Exception {
      disk.createDirectories(DIRECTORY);
      disk.force(DIRECTORY);
      Path note = DIRECTORY.resolve("note");
      return disk.exists(note) ? new String(disk.read(note), StandardCharsets.UTF_8) : "";
    }
  }

  @Test
  void failedDiskCallLeavesOldOrNewContent() {
    RecoveryWorkload.failEachCall(Note::new);
  }

  @Test
  void crashLeavesOldOrNewContent() {
    RecoveryWorkload.crashBeforeEachChange(Note::new, RandomCases.of("crash", 200));
  }
}
