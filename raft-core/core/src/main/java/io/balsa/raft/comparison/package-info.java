/**
 * The replicated side of the comparison of replicas (decision 97): the digest of a replica's results, and the log entries of a round.
 * The session layer applies them, and a server proposes them. Internal; depends only on {@code spi} and {@code model}.
 */
@NullMarked
package io.balsa.raft.comparison;

import org.jspecify.annotations.NullMarked;
