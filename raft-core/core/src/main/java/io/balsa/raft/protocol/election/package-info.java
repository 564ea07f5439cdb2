/**
 * The rules for starting elections, granting votes and counting them (paper §5.2, §5.4.1). Depends on {@code model} and
 * {@code quorum}. Not thread-safe.
 */
@NullMarked
package io.balsa.raft.protocol.election;

import org.jspecify.annotations.NullMarked;
