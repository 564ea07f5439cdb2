/** Runs the three example applications in the test kit, with oracles for order, events and jobs. */
@NullMarked
package io.balsa.examples.simulate.apps;

import org.jspecify.annotations.NullMarked;
