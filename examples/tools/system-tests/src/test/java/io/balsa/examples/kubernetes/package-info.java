/** Tests of {@code examples/bin/kubernetes} with real programs. */
@NullMarked
package io.balsa.examples.kubernetes;

import org.jspecify.annotations.NullMarked;
