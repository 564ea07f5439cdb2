/** The failpoints of the library itself. Not a part of the public API. */
@NullMarked
package io.balsa.raft.failpoint.library;

import org.jspecify.annotations.NullMarked;
