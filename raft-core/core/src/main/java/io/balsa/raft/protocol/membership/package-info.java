/**
 * The membership in force, which is the newest one in the log, committed or not (paper §6). Depends on {@code model}
 * only. Not thread-safe.
 */
@NullMarked
package io.balsa.raft.protocol.membership;

import org.jspecify.annotations.NullMarked;
