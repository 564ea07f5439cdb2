/**
 * Opens, flushes, captures and replaces the RocksDB database of a durable state machine. Use this package directly if you need
 * your own column families or options; otherwise, extend {@code RocksStateMachine}.
 */
@Internal
@NullMarked
package io.balsa.raft.storage.rocksdb.database;

import io.balsa.raft.model.Internal;
import org.jspecify.annotations.NullMarked;
