/**
 * Scenario tests in text files that contain both input and expected output. A scenario runs complete nodes, each with
 * the real core and a small driver in memory. Commands such as {@code propose}, {@code cut} and {@code crash} control
 * the nodes. In the file, the expected output follows each block of commands.
 *
 * <p>Nothing happens without a command: time stands still, and messages aren't delivered. A file therefore reads like a
 * sequence diagram. Every step checks all properties of {@link io.balsa.raft.testkit.invariant}. Depends on
 * {@code protocol}, {@code message}, {@code model} and the invariants. Not thread-safe.
 */
@NullMarked
package io.balsa.raft.testkit.scenario;

import org.jspecify.annotations.NullMarked;
