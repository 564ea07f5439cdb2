/** The decisions of leaders: where groups should be, and the next step towards these places. Changes nothing itself. */
@NullMarked
package io.balsa.raft.server.controller;

import org.jspecify.annotations.NullMarked;
