/** The entry point of the native package, which combines the server and {@code balsactl}. */
@NullMarked
package io.balsa.kv.executable;

import org.jspecify.annotations.NullMarked;
