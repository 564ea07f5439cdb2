/**
 * Tests that no request and no single member can stop the store: the workload {@code limits} of {@code examples/bin/chaos},
 * and {@code examples/bin/mass-delete}. The checks use clients and the operating system, never a member's own accounting.
 */
@NullMarked
package io.balsa.examples.chaos.limits;

import org.jspecify.annotations.NullMarked;
