/**
 * What can be wrong with a cluster, and how an administrative call can fail. Start with {@link
 * io.balsa.raft.server.problem.Problem}.
 */
@NullMarked
package io.balsa.raft.server.problem;

import org.jspecify.annotations.NullMarked;
