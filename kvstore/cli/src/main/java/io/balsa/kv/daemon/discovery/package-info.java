/** Discovers a new cluster's initial members through DNS or an etcd cluster, instead of {@code --initial-cluster}. */
@NullMarked
package io.balsa.kv.daemon.discovery;

import org.jspecify.annotations.NullMarked;
