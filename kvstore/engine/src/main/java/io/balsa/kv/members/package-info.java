/**
 * Cluster membership: the Cluster service of the etcd v3 API, the peer port, and the replacement of damaged members.
 * The member list is Raft's membership; see docs/decisions/0008.
 *
 * <p>Depends on {@code rpc}, {@code request}, {@code state} and the Raft API.
 */
@NullMarked
package io.balsa.kv.members;

import org.jspecify.annotations.NullMarked;
