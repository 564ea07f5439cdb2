@NullMarked
package io.balsa.examples.chaos.probe;

import org.jspecify.annotations.NullMarked;
