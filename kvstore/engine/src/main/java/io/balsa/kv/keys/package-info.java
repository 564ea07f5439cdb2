/**
 * The KV service of the etcd v3 API, with request validation. Handlers run on event loops and never block:
 * writes and linearizable reads return futures, and long reads run on the {@link io.balsa.kv.rpc.Scheduler}.
 */
@NullMarked
package io.balsa.kv.keys;

import org.jspecify.annotations.NullMarked;
