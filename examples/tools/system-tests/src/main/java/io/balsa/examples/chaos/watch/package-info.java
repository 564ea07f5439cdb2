/**
 * Watches that resume after faults and record all responses. Responses arrive on gRPC's threads; recordings are read
 * after the watch has ended.
 */
@NullMarked
package io.balsa.examples.chaos.watch;

import org.jspecify.annotations.NullMarked;
