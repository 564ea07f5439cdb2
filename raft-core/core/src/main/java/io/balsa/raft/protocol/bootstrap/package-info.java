/** The identity of a data directory, and the agreement on the id of a new cluster. */
@NullMarked
package io.balsa.raft.protocol.bootstrap;

import org.jspecify.annotations.NullMarked;
