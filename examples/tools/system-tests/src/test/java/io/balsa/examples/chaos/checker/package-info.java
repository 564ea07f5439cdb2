@NullMarked
package io.balsa.examples.chaos.checker;

import org.jspecify.annotations.NullMarked;
