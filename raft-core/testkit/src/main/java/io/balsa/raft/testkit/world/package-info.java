/**
 * The kernel of the simulators: virtual time, processes, disks and a network, all driven by one seed. Production code
 * runs on it unchanged. Start at {@link io.balsa.raft.testkit.world.World}.
 *
 * <p>Nothing here is thread-safe, because only one thread of a world runs at any time. Times and durations of type
 * {@code long} are virtual nanoseconds.
 */
@NullMarked
package io.balsa.raft.testkit.world;

import org.jspecify.annotations.NullMarked;
