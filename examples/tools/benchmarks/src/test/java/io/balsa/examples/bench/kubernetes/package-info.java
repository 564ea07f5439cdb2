/** Tests of {@code bench kubernetes}. */
@NullMarked
package io.balsa.examples.bench.kubernetes;

import org.jspecify.annotations.NullMarked;
