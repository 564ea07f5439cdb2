/** Tests of the measurement of processes. */
@NullMarked
package io.balsa.examples.bench.measure;

import org.jspecify.annotations.NullMarked;
