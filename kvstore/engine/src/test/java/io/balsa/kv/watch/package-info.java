/** Tests of the watch hub with a fake history, with the real state machine, and over gRPC. */
@NullMarked
package io.balsa.kv.watch;

import org.jspecify.annotations.NullMarked;
