/**
 * An ordered key-value store: RocksDB in production, a tree on the heap in tests.
 *
 * <p>This package doesn't depend on revisions, leases or commands. One thread applies commands and captures snapshots,
 * another removes history, and any thread reads through snapshots. Every native object is protected by a
 * reference count, because freeing such an object during a read would crash the process.
 */
@NullMarked
package io.balsa.kv.state.store;

import org.jspecify.annotations.NullMarked;
