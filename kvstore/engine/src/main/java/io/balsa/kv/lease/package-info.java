/**
 * The Lease service of the etcd v3 API and the expiry of leases.
 *
 * <p>The replicated state contains the leases and their keys, but deadlines only for idle leases. On the leader,
 * {@link io.balsa.kv.lease.Lessor} keeps the deadlines in memory, based on a monotonic clock, and proposes to revoke
 * expired leases. All public classes are thread-safe.
 */
@NullMarked
package io.balsa.kv.lease;

import org.jspecify.annotations.NullMarked;
