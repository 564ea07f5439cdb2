/** Tests of the library's server in real processes. */
@NullMarked
package io.balsa.examples.library;

import org.jspecify.annotations.NullMarked;
