/** Reads Linux's control groups. Internal. Depends on no other package. */
@NullMarked
package io.balsa.raft.cgroup;

import org.jspecify.annotations.NullMarked;
