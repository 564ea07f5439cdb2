/** Fault injection and recovery. The nemesis runs on a single thread. */
@NullMarked
package io.balsa.examples.chaos.fault;

import org.jspecify.annotations.NullMarked;
