/** Tests of the timing wheel, the lessor with a manual clock, and the Lease service over gRPC. */
@NullMarked
package io.balsa.kv.lease;

import org.jspecify.annotations.NullMarked;
