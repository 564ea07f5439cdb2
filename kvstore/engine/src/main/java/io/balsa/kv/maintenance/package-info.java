/**
 * Maintenance of a member: the Maintenance service of the etcd v3 API, the storage quota with its NOSPACE alarm, and
 * the comparison of state hashes between members.
 *
 * <p>Depends on {@code members}, {@code rpc}, {@code request} and {@code state}. Three separate threads measure free
 * space, reclaim space and compare state hashes.
 */
@NullMarked
package io.balsa.kv.maintenance;

import org.jspecify.annotations.NullMarked;
