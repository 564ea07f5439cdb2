/** What a host stores about each of its replicas, and the format of its directory. */
@NullMarked
package io.balsa.raft.server.stored;

import org.jspecify.annotations.NullMarked;
