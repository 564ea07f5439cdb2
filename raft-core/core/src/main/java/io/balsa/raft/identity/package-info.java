/** The encoding of a directory's identity, which the driver and a fork both write. Depends on {@code protocol} and {@code model}. */
@NullMarked
package io.balsa.raft.identity;

import org.jspecify.annotations.NullMarked;
