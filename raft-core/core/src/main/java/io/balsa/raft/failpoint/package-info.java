/** Code locations at which tests can crash, delay or fail a process. Depends on no other package. Thread-safe. */
@NullMarked
package io.balsa.raft.failpoint;

import org.jspecify.annotations.NullMarked;
