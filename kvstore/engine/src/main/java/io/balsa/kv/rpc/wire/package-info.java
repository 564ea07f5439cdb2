/** Responses that encode themselves. Depends on gRPC. */
@NullMarked
package io.balsa.kv.rpc.wire;

import org.jspecify.annotations.NullMarked;
