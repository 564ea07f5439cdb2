/** Tests with real server processes, and their helpers. */
@NullMarked
package io.balsa.examples.process;

import org.jspecify.annotations.NullMarked;
