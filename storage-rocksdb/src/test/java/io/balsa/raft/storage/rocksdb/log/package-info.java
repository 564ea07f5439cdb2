/** Tests of the log store on RocksDB. */
@NullMarked
package io.balsa.raft.storage.rocksdb.log;

import org.jspecify.annotations.NullMarked;
