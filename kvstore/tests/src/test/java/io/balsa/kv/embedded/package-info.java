/** Tests of {@link io.balsa.kv.embedded}. */
@NullMarked
package io.balsa.kv.embedded;

import org.jspecify.annotations.NullMarked;
