/**
 * Tests that no request and no single member can stop the store: the workload {@code limits} of {@code examples/tools/run chaos},
 * and {@code examples/tools/run mass-delete}. The checks use clients and the operating system, never a member's own accounting.
 */
@NullMarked
package io.balsa.examples.chaos.limits;

import org.jspecify.annotations.NullMarked;
