/**
 * The upper level of the library: a {@link io.balsa.raft.server.RaftServer} that hosts groups by name, and a
 * {@link io.balsa.raft.server.RaftClient} with the same interface.
 */
@NullMarked
package io.balsa.raft.server;

import org.jspecify.annotations.NullMarked;
