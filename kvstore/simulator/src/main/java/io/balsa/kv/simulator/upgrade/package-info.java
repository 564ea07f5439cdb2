/** Clusters in which this release and the next one run side by side. */
@NullMarked
package io.balsa.kv.simulator.upgrade;

import org.jspecify.annotations.NullMarked;
