/** Transactions: evaluation of compares, selection of branches, validation, and execution. */
@NullMarked
package io.balsa.kv.state.txn;

import org.jspecify.annotations.NullMarked;
