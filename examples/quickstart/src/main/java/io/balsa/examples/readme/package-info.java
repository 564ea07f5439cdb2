/** The code that the documents show, compiled and run. Like an application, it depends only on the library. */
@NullMarked
package io.balsa.examples.readme;

import org.jspecify.annotations.NullMarked;
