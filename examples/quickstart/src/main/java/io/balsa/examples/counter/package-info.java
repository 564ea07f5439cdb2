/** {@code examples/bin/counter}: a replicated counter on three nodes. */
@NullMarked
package io.balsa.examples.counter;

import org.jspecify.annotations.NullMarked;
