/** What a state machine can implement to work better in a server. */
@NullMarked
package io.balsa.raft.server.spi;

import org.jspecify.annotations.NullMarked;
