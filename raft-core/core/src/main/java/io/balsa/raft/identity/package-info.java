/**
 * The encoding of a directory's identity, for the driver and for the code that turns copied directories into a new cluster.
 * Depends on {@code protocol} and {@code model}.
 */
@NullMarked
package io.balsa.raft.identity;

import org.jspecify.annotations.NullMarked;
