/**
 * The repair of a damaged data directory, for programs that assemble a {@code RaftHost} themselves (decision 85). Depends on
 * {@code file} and {@code spi}.
 */
@NullMarked
package io.balsa.raft.lifecycle;

import org.jspecify.annotations.NullMarked;
