/** What the tests of all modules share. */
@NullMarked
package io.balsa.test;

import org.jspecify.annotations.NullMarked;
