/**
 * {@code examples/tools/run migration-test}: moves a running etcd cluster to Balsa under load, and checks what the clients
 * observe.
 */
@NullMarked
package io.balsa.examples.migration;

import org.jspecify.annotations.NullMarked;
