/**
 * The server's only use of grpc-java: the client port with its limits on HTTP/2, the in-process channel, and gRPC's
 * health and reflection services. {@link io.balsa.kv.server.grpc.GrpcServices} passes all calls to the dispatcher.
 */
@NullMarked
package io.balsa.kv.server.grpc;

import org.jspecify.annotations.NullMarked;
