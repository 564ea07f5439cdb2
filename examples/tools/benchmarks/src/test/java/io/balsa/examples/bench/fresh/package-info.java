/** Tests of {@code bench fresh}. */
@NullMarked
package io.balsa.examples.bench.fresh;

import org.jspecify.annotations.NullMarked;
