/** Bugs that a chaos run builds into its members, to test its checkers. */
@NullMarked
package io.balsa.examples.chaos.bugs;

import org.jspecify.annotations.NullMarked;
