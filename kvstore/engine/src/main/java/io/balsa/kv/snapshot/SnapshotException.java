package io.balsa.kv.snapshot;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown if a file isn't a valid snapshot. The message names the file and, if known, the offset of the damage. */
public final class SnapshotException extends IOException {
  private static final long serialVersionUID = 1L;

  /** @param problem completes the sentence "the snapshot FILE ..." */
  public SnapshotException(Path file, String problem) {
    super("the snapshot " + file + " " + problem);
  }
}
