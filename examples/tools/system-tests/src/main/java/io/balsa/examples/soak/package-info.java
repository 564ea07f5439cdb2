/**
 * The soak test: causes as many changes in a short time as a cluster sees in a long life, and checks that a member's use of
 * resources doesn't grow.
 */
@NullMarked
package io.balsa.examples.soak;

import org.jspecify.annotations.NullMarked;
