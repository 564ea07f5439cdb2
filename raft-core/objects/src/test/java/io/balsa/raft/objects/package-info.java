/** Tests of {@link io.balsa.raft.objects} with groups in memory and with the simulator. */
@NullMarked
package io.balsa.raft.objects;

import org.jspecify.annotations.NullMarked;
