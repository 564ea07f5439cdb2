/**
 * The production implementation of {@link io.balsa.raft.spi.RaftRuntime}: system clocks and shared threads (decision
 * 39). Depends on {@code spi}.
 */
@NullMarked
package io.balsa.raft.runtime;

import org.jspecify.annotations.NullMarked;
