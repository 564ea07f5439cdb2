/**
 * The command line of the simulator: batches of seeds, single seeds and the search for planted bugs. The worker threads
 * share no state except counters.
 */
@NullMarked
package io.balsa.examples.simulate;

import org.jspecify.annotations.NullMarked;
