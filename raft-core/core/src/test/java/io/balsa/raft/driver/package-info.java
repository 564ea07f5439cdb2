/** Tests of the driver's components, and of complete nodes on real threads with in-memory stores and network. */
@NullMarked
package io.balsa.raft.driver;

import org.jspecify.annotations.NullMarked;
