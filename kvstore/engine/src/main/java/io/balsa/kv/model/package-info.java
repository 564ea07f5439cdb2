/**
 * The value types that all packages of the store share: key ranges, member ids, and the commands of the Raft
 * log with their encoding.
 *
 * <p>Depends on {@code raft.model}, {@code raft.failpoint} and the API's messages. All types are immutable or
 * stateless, and therefore thread-safe.
 */
@NullMarked
package io.balsa.kv.model;

import org.jspecify.annotations.NullMarked;
