/** {@code bench fresh}: workloads that start a new cluster for each round. */
@NullMarked
package io.balsa.examples.bench.fresh;

import org.jspecify.annotations.NullMarked;
