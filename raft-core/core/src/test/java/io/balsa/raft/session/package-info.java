/** Tests of sessions: the state machine, the client over a scripted log, and both on real nodes. */
@NullMarked
package io.balsa.raft.session;

import org.jspecify.annotations.NullMarked;
