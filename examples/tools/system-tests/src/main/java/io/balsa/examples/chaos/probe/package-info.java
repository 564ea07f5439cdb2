/**
 * Clients that call every member throughout a run, and check each response when it arrives: no member's revision falls, and
 * clients without permission receive no data.
 */
@NullMarked
package io.balsa.examples.chaos.probe;

import org.jspecify.annotations.NullMarked;
