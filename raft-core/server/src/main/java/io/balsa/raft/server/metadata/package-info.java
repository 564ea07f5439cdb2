/** The records of the metadata group, and the rules that hosts, the controller and administrators all apply to them. */
@NullMarked
package io.balsa.raft.server.metadata;

import org.jspecify.annotations.NullMarked;
