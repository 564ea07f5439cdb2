package io.balsa.raft.testkit.storage;

/** The possible reactions of a store to a corrupted directory. Any other reaction is a bug. */
public enum CorruptionOutcome {
  /** All data is available, and the corruption is repaired. */
  REPAIRED,
  /** All data is available, because the corruption affects no data in use. */
  HARMLESS,
  /** The store reported an error that names the corrupted file, and stopped before it returned wrong data. */
  REFUSED
}
