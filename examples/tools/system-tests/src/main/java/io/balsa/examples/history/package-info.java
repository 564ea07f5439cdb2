/** The command line of the linearizability checker. Single-threaded. */
@NullMarked
package io.balsa.examples.history;

import org.jspecify.annotations.NullMarked;
