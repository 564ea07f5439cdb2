/** A comparison of Raft libraries with three nodes each: {@code bench raft}. */
@NullMarked
package io.balsa.examples.bench.raft;

import org.jspecify.annotations.NullMarked;
