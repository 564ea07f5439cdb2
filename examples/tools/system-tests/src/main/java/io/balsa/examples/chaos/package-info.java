/**
 * {@code examples/tools/run chaos}: injects faults into a cluster of real processes under load, and checks what the clients
 * observed.
 */
@NullMarked
package io.balsa.examples.chaos;

import org.jspecify.annotations.NullMarked;
