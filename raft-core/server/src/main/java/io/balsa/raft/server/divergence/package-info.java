/**
 * Finds the replicas that compute something else than their group, and quarantines them (decision 97). A round is a few log entries:
 *
 * <pre>
 * Begin ─► each replica digests its results and state ─► one Report each ─► the leader's Verdict
 * </pre>
 */
@NullMarked
package io.balsa.raft.server.divergence;

import org.jspecify.annotations.NullMarked;
