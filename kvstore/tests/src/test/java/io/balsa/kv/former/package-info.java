/** Tests that the data of another version is refused unchanged, and that its exports arrive whole. */
@NullMarked
package io.balsa.kv.former;

import org.jspecify.annotations.NullMarked;
