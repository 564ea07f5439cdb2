/** The benchmarks: {@code examples/tools/run bench}, which measures Balsa and other systems in the same run. */
@NullMarked
package io.balsa.examples.bench;

import org.jspecify.annotations.NullMarked;
