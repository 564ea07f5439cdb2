package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.file.FileLogAudit.Finding;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** Runs the read-only audit of a log. */
final class AuditedLog {
  private AuditedLog() {}

  /** Returns whether the audit finds no corruption in the log or any entry. Asserts that it changes no file. */
  static boolean isIntact(MemoryDisk disk, Path directory) throws IOException {
    Map<Path, Bytes> before = contents(disk);
    boolean intact;
    try (FileLogAudit audit = FileLogAudit.open(disk, directory)) {
      audit
          .groups()
          .forEach((group, log) ->
              assertThat(audit.read(group, log.base().index() + 1, Long.MAX_VALUE, Long.MAX_VALUE))
                  .hasSize((int) (log.lastIndex() - log.base().index())));
      intact = audit.findings().stream().noneMatch(Finding::isCorruption);
    } catch (StorageException refused) {
      intact = false;
    }
    assertThat(contents(disk)).as("files after the read-only audit").isEqualTo(before);
    return intact;
  }

  /** The contents of all non-empty files; the audit may create empty ones. */
  private static Map<Path, Bytes> contents(MemoryDisk disk) throws IOException {
    Map<Path, Bytes> contents = new TreeMap<>();
    for (Path file : disk.files()) {
      Bytes content = Bytes.wrap(disk.content(file));
      if (!content.isEmpty()) {
        contents.put(file, content);
      }
    }
    return contents;
  }
}
