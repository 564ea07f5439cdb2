/** The administrator's side: collects the reports of the hosts, and derives the status and the steps of a recovery. */
@NullMarked
package io.balsa.raft.server.admin;

import org.jspecify.annotations.NullMarked;
