/** Tests of the native server that also run on a JVM. */
@NullMarked
package io.balsa.kv.executable;

import org.jspecify.annotations.NullMarked;
