/** Finds the hosts and leaders, and repeats commands and queries until their outcome is known. */
@NullMarked
package io.balsa.raft.server.client;

import org.jspecify.annotations.NullMarked;
