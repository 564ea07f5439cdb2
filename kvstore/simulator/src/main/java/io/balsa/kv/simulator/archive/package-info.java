/** The continuous archive, and the clusters that are restored from it or follow it. */
@NullMarked
package io.balsa.kv.simulator.archive;

import org.jspecify.annotations.NullMarked;
