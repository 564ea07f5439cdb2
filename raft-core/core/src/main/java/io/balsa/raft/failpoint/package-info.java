/** Code locations at which tests can crash, delay or fail a process. Depends on no other package. Thread-safe. */
@Internal
@NullMarked
package io.balsa.raft.failpoint;

import io.balsa.raft.model.Internal;
import org.jspecify.annotations.NullMarked;
