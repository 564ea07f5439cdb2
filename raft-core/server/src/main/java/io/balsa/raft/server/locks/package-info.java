/** Locks, semaphores, elections and job leases: their state machines, and the leases of a process. */
@NullMarked
package io.balsa.raft.server.locks;

import org.jspecify.annotations.NullMarked;
