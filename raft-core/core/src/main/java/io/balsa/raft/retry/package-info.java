/** The pauses between the attempts of a failing action. Internal. Depends on no other package. */
@NullMarked
package io.balsa.raft.retry;

import org.jspecify.annotations.NullMarked;
