/**
 * The path from the features to Raft: proposals and read barriers with retries, response headers, and calls of
 * other members.
 *
 * <p>Depends on {@code state}, {@code rpc} and the Raft API. Thread-safe; no method blocks.
 */
@NullMarked
package io.balsa.kv.request;

import org.jspecify.annotations.NullMarked;
