/** {@code examples/bin/shards}: a sharded store on RocksDB with remote clients. docs/library/state-on-disk.md quotes it. */
@NullMarked
package io.balsa.examples.shards;

import org.jspecify.annotations.NullMarked;
