/**
 * {@link io.balsa.raft.server.RaftServer} runs many groups in one data directory. {@link io.balsa.raft.server.RaftAdmin}
 * manages such servers, or single nodes, over the clients' connection.
 */
@NullMarked
package io.balsa.raft.server;

import org.jspecify.annotations.NullMarked;
