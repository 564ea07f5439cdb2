/** An operator who empties, damages, rolls back, moves and copies data directories (decision 85). */
@NullMarked
package io.balsa.kv.simulator.careless;

import org.jspecify.annotations.NullMarked;
