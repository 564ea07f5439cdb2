package io.balsa.raft.storage.rocksdb.database;

import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.ChecksumType;

/** The format of RocksDB's table files. It is pinned, because a newer RocksDB's default may be unreadable for the former release. */
public final class TableFormat {
  private static final int VERSION = 7;

  private TableFormat() {}

  /** Returns a new configuration with the pinned format. */
  public static BlockBasedTableConfig pinned() {
    return new BlockBasedTableConfig()
        .setFormatVersion(VERSION)
        .setChecksumType(ChecksumType.kXXH3);
  }
}
