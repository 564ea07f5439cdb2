/** {@code bench failover}: measures how long writes fail after the loss of a leader. */
@NullMarked
package io.balsa.examples.bench.failover;

import org.jspecify.annotations.NullMarked;
