/** etcd's workloads on whole clusters: {@code bench kv}. */
@NullMarked
package io.balsa.examples.bench.kv;

import org.jspecify.annotations.NullMarked;
