/** A deterministic {@link io.balsa.raft.spi.RaftRuntime} for tests. */
@NullMarked
package io.balsa.raft.testkit.runtime;

import org.jspecify.annotations.NullMarked;
