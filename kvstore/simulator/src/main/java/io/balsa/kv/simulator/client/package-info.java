/** Simulated clients of the etcd API, whose calls reach a member's real dispatcher over faulty connections. */
@NullMarked
package io.balsa.kv.simulator.client;

import org.jspecify.annotations.NullMarked;
