package io.balsa.kv.state.store;

/**
 * The settings of a RocksDB store.
 *
 * @param memtableBytes the total size of the memtables
 * @param appendOnlyTable the first key byte of the append-only table, to which rows are added in ascending key order.
 *     This table has its own column family. Must not change for an existing store
 * @param openFilesMax the number of files that RocksDB may keep open; -1 for no limit
 */
public record RocksSettings(
    long memtableBytes, long blockCacheBytes, byte appendOnlyTable, int openFilesMax) {}
