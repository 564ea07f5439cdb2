/** Clients of the KV service, and the oracle for strict serializability. */
@NullMarked
package io.balsa.kv.simulator.keys;

import org.jspecify.annotations.NullMarked;
