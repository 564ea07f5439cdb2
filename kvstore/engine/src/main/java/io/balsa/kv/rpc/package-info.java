/**
 * What the calls of all clients share: statuses, memory budgets, and the {@link io.balsa.kv.rpc.Scheduler} of reads.
 *
 * <p>Depends on {@code state} and {@code model} for results and errors. Thread-safe; no method blocks.
 */
@NullMarked
package io.balsa.kv.rpc;

import org.jspecify.annotations.NullMarked;
