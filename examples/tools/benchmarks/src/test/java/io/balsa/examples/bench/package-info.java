/** Tests of the benchmark commands. They check output, never speed. */
@NullMarked
package io.balsa.examples.bench;

import org.jspecify.annotations.NullMarked;
