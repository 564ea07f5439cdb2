/** Long periods in which the cluster is slow but not broken, and the progress that its clients must see meanwhile. */
@NullMarked
package io.balsa.kv.simulator.progress;

import org.jspecify.annotations.NullMarked;
