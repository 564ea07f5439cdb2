/** Keeps the recent events of a host's replicas, and serves them to subscribers (decision 96). */
@NullMarked
package io.balsa.raft.server.events;

import org.jspecify.annotations.NullMarked;
