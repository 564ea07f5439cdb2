/** The options of RocksDB's column families. */
@NullMarked
package io.balsa.kv.state.store.options;

import org.jspecify.annotations.NullMarked;
