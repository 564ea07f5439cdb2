/** Measures time, CPU, memory, bytes written and flushes. */
@NullMarked
package io.balsa.examples.bench.measure;

import org.jspecify.annotations.NullMarked;
