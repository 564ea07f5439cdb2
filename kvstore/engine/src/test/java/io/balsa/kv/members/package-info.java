/** Tests of membership requests and of the plan for Raft's membership. */
@NullMarked
package io.balsa.kv.members;

import org.jspecify.annotations.NullMarked;
