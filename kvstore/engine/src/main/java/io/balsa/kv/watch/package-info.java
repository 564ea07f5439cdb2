/**
 * The Watch service of the etcd v3 API: every watcher receives each event of its keys once and in order.
 *
 * <p>{@link io.balsa.kv.watch.WatchHub} dispatches events to watchers; {@link io.balsa.kv.watch.WatchService} is the
 * Watch service. The hub's thread owns all watchers and is the only one that writes to the clients' streams.
 */
@NullMarked
package io.balsa.kv.watch;

import org.jspecify.annotations.NullMarked;
