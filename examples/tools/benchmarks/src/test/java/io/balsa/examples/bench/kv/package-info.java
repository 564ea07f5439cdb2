/** Tests of {@code bench kv}. */
@NullMarked
package io.balsa.examples.bench.kv;

import org.jspecify.annotations.NullMarked;
