/** Tests of the check after a trial. */
@NullMarked
package io.balsa.examples.bench.raft.trial;

import org.jspecify.annotations.NullMarked;
