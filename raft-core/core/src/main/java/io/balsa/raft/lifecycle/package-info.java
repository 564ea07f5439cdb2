/**
 * The repair and the relocation of a data directory, for programs that assemble a {@code RaftHost} themselves (decision 85). Depends on
 * {@code file}, {@code identity}, {@code protocol} and {@code spi}.
 */
@NullMarked
package io.balsa.raft.lifecycle;

import org.jspecify.annotations.NullMarked;
