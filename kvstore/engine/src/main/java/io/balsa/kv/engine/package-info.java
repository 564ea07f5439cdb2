/** Composes the features of a member from a runtime, a state, a Raft node and a network, which may all be simulated. */
@NullMarked
package io.balsa.kv.engine;

import org.jspecify.annotations.NullMarked;
