package io.balsa.kv.etcd.wal;

import io.balsa.kv.proto.etcd.WalEntry;
import java.io.IOException;
import java.nio.file.Path;

/** Thrown if etcd's log is damaged or can't be translated. The message names the place, but no remedy. */
public final class WalException extends IOException {
  private static final long serialVersionUID = 1L;

  /** @param problem completes the sentence "etcd's log FILE ..." */
  WalException(Path file, String problem) {
    super("etcd's log " + file + " " + problem);
  }

  /** @param problem completes the sentence "entry N of etcd's log ..." */
  WalException(WalEntry entry, String problem) {
    super("entry " + entry.getIndex() + " of etcd's log " + problem);
  }
}
