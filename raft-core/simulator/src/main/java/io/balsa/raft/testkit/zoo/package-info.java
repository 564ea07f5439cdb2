/**
 * Planted bugs that the simulators must detect. Each is an edit of source files, which is compiled in memory, so
 * production code needs no hooks.
 */
@NullMarked
package io.balsa.raft.testkit.zoo;

import org.jspecify.annotations.NullMarked;
