/** The client port, which serves gRPC and HTTP/1.1 on the same sockets. */
@NullMarked
package io.balsa.kv.server.port;

import org.jspecify.annotations.NullMarked;
