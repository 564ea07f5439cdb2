/** Measures how soon a new host gets its share of the groups. */
@NullMarked
package io.balsa.examples.bench.rebalance;

import org.jspecify.annotations.NullMarked;
