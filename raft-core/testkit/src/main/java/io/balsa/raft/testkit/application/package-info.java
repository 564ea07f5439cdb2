/**
 * A simulated application that uses the whole public API of its hosts: further groups, which it opens and closes, and
 * the calls of a node that the simulator's clients don't make. Its checks see only what an application sees.
 *
 * <p>Depends on {@code world} and {@code invariant}. The simulator provides the hosts and their faults.
 */
@NullMarked
package io.balsa.raft.testkit.application;

import org.jspecify.annotations.NullMarked;
