/** The requests and responses between clients and hosts. The generated messages are in {@code wire}. */
@NullMarked
package io.balsa.raft.server.rpc;

import org.jspecify.annotations.NullMarked;
