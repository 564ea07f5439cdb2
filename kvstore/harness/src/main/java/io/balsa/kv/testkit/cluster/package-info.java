/** Clusters of Balsa or etcd on this machine, their certificates, and load for them. */
@NullMarked
package io.balsa.kv.testkit.cluster;

import org.jspecify.annotations.NullMarked;
