/** Metrics of the disk, the network between members, and the traffic of clients, with etcd's names and meaning. */
@NullMarked
package io.balsa.kv.http.metrics;

import org.jspecify.annotations.NullMarked;
