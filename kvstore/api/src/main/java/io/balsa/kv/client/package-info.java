/**
 * The Java client of the store, for Balsa and etcd, over the network or in the same process. Start with
 * {@link io.balsa.kv.client.StoreClient}.
 *
 * <p>Every call passes {@code ClusterChannel}, which selects a member and sets the deadline, and {@code RetryingCall},
 * which decides whether to repeat it. {@code MemberConnection} holds the connection and the token for one member.
 */
@NullMarked
package io.balsa.kv.client;

import org.jspecify.annotations.NullMarked;
