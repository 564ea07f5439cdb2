/** The losses and costs of the continuous archive: {@code bench backup}. */
@NullMarked
package io.balsa.examples.bench.backup;

import org.jspecify.annotations.NullMarked;
