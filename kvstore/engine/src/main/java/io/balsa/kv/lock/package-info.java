/**
 * The Lock and Election services of the etcd v3 API. Each waiting client creates an ordinary key; the only other
 * replicated state is the number of calls that share a key. A waiting call uses a watcher but no thread.
 */
@NullMarked
package io.balsa.kv.lock;

import org.jspecify.annotations.NullMarked;
