/** Tests of the shaded jar. The applications in {@code src/matrix} belong to {@code examples/tools/run check-frameworks}. */
@NullMarked
package io.balsa.kv.shaded;

import org.jspecify.annotations.NullMarked;
