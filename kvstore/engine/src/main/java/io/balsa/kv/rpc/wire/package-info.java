/** Responses that encode themselves, and several responses of a stream in one message. Depends on gRPC. */
@NullMarked
package io.balsa.kv.rpc.wire;

import org.jspecify.annotations.NullMarked;
