/** Clients of the Lock and Election services, and their oracles. */
@NullMarked
package io.balsa.kv.simulator.lock;

import org.jspecify.annotations.NullMarked;
