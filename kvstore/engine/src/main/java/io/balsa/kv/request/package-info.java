/**
 * The path from the gRPC services to Raft: proposals and read barriers with retries, response headers, and channels to
 * the leader and to this member's own services.
 *
 * <p>Depends on {@code state}, {@code rpc} and the Raft API. Thread-safe; no method blocks.
 */
@NullMarked
package io.balsa.kv.request;

import org.jspecify.annotations.NullMarked;
