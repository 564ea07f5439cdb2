/** Runs the programs of {@code lock} and {@code watch}. */
@NullMarked
package io.balsa.kv.ctl.child;

import org.jspecify.annotations.NullMarked;
