/**
 * Measures the round trips between hosts, on behalf of all their groups (decision 83). Runs on the event loop, and depends
 * only on messages and the model.
 */
@NullMarked
package io.balsa.raft.protocol.distance;

import org.jspecify.annotations.NullMarked;
