/** The data that a host keeps after it has replaced or given up replicas. */
@NullMarked
package io.balsa.raft.server.former;

import org.jspecify.annotations.NullMarked;
