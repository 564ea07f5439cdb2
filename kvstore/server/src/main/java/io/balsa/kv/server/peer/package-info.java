/** The peer port: connections to the other members, and queries of processes that aren't members yet. */
@NullMarked
package io.balsa.kv.server.peer;

import org.jspecify.annotations.NullMarked;
