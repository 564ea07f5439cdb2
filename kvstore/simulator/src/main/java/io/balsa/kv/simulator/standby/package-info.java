/** A standby cluster that follows a source until it is promoted. */
@NullMarked
package io.balsa.kv.simulator.standby;

import org.jspecify.annotations.NullMarked;
