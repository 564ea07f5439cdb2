/** Runs the replicas in one directory as the metadata demands, and serves them to clients. */
@NullMarked
package io.balsa.raft.server.host;

import org.jspecify.annotations.NullMarked;
