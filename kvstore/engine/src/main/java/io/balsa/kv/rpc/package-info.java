/**
 * Helpers for gRPC services: responses, error mapping, streaming with back-pressure, the caller's context, and the
 * scheduler of reads.
 *
 * <p>Depends on {@code state} and {@code model} for results and errors, and on gRPC. Services call these helpers on
 * gRPC's event loops; only {@link io.balsa.kv.rpc.Scheduler} runs tasks elsewhere.
 */
@NullMarked
package io.balsa.kv.rpc;

import org.jspecify.annotations.NullMarked;
