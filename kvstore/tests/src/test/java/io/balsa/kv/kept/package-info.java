/** Tests that this build reads the files and messages of all releases; see {@link io.balsa.kv.kept.Kept}. */
@NullMarked
package io.balsa.kv.kept;

import org.jspecify.annotations.NullMarked;
