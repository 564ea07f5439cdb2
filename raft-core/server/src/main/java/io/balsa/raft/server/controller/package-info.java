/** The decisions of leaders: which hosts should store each group, and the next step to move it there. Changes nothing itself. */
@NullMarked
package io.balsa.raft.server.controller;

import org.jspecify.annotations.NullMarked;
