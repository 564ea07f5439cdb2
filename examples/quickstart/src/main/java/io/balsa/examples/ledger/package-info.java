/** {@code examples/bin/ledger}: a ledger on RocksDB, with a group for each tenant. docs/library/state-on-disk.md quotes it. */
@NullMarked
package io.balsa.examples.ledger;

import org.jspecify.annotations.NullMarked;
