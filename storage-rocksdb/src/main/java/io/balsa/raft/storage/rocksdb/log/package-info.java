/**
 * A log store on RocksDB. One database contains the logs of all groups of a host, so that one fsync persists the writes
 * of all groups.
 *
 * <p>An alternative to {@link io.balsa.raft.file.FileLogStore}. The file log is faster and needs no native library.
 * Choose the log on RocksDB for a host with many groups, some much more active than others: it reclaims disk space
 * group by group, whereas the file log keeps every segment from the oldest entry that any group still needs.
 *
 * <p>For state machines on RocksDB, see the packages {@code state} and {@code database}.
 *
 * <p>Depends on {@code spi}, {@code model}, {@code layout} and RocksDB. The host's log writer is the only writer, and
 * any thread can read.
 */
@NullMarked
package io.balsa.raft.storage.rocksdb.log;

import org.jspecify.annotations.NullMarked;
