/** The immutable configuration of a server. */
@NullMarked
package io.balsa.raft.server.settings;

import org.jspecify.annotations.NullMarked;
