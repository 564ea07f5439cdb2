/** Tests of the lessor with a manual clock, and of the Lease service over gRPC. */
@NullMarked
package io.balsa.kv.lease;

import org.jspecify.annotations.NullMarked;
