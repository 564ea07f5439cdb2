/** The training runs of {@code balsa-prepare}, in which the JVM records the classes that it loads. Not published. */
@NullMarked
package io.balsa.training;

import org.jspecify.annotations.NullMarked;
