@NullMarked
package io.balsa.examples.soak;

import org.jspecify.annotations.NullMarked;
