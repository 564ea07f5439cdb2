/**
 * Clients that aren't members: a {@link io.balsa.raft.client.RaftClient} sends commands and queries to the
 * {@link io.balsa.raft.client.ClientService} of each host.
 */
@NullMarked
package io.balsa.raft.client;

import org.jspecify.annotations.NullMarked;
