/** {@code bench backup}: measures the cost of the continuous backup, and the writes that a restore loses. */
@NullMarked
package io.balsa.examples.bench.backup;

import org.jspecify.annotations.NullMarked;
