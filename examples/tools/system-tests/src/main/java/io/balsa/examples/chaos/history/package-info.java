/**
 * Records requests and their outcomes, and writes them in the history format of raft-testkit's checker. Recording is
 * thread-safe; the records are read after the recording has ended.
 */
@NullMarked
package io.balsa.examples.chaos.history;

import org.jspecify.annotations.NullMarked;
