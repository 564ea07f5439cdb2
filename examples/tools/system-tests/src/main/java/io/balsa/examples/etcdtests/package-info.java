/** {@code examples/tools/run etcd-tests}: runs etcd's own tests with Balsa in place of etcd. */
@NullMarked
package io.balsa.examples.etcdtests;

import org.jspecify.annotations.NullMarked;
