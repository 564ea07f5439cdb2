/** Measures latency, CPU time and memory. */
@NullMarked
package io.balsa.examples.bench.measure;

import org.jspecify.annotations.NullMarked;
