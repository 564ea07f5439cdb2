/** Tests of the published figures. */
@NullMarked
package io.balsa.examples.bench.publish;

import org.jspecify.annotations.NullMarked;
