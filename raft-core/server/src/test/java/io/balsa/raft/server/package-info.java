/** Tests of {@link io.balsa.raft.server} with groups in memory and with the simulator. */
@NullMarked
package io.balsa.raft.server;

import org.jspecify.annotations.NullMarked;
