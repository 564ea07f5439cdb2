/**
 * The core's view of the log: ids, sizes and positions, but no payloads. Depends on {@code model} only. Not
 * thread-safe.
 */
@NullMarked
package io.balsa.raft.protocol.log;

import org.jspecify.annotations.NullMarked;
