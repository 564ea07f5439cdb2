/** The time to restore a snapshot: {@code bench restore}. */
@NullMarked
package io.balsa.examples.bench.recovery;

import org.jspecify.annotations.NullMarked;
