/**
 * State machines that keep their state in RocksDB. Start at {@link io.balsa.raft.storage.rocksdb.state.RocksStateMachine}.
 */
@NullMarked
package io.balsa.raft.storage.rocksdb.state;

import org.jspecify.annotations.NullMarked;
