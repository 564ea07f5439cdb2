package io.balsa.kv.call;

import io.balsa.kv.rpc.ClientId;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The origin of a call. Immutable.
 *
 * @param peer the client without its user; grants no permissions
 * @param address the address of a gRPC client's socket
 * @param certificateUser the common name in the client's certificate, if the transport accepts it instead of a token
 * @param loop the thread that writes the responses in any case, so that a short read on it needs no other thread
 * @param responseCopies the memory that the transport needs for a response, as a multiple of its encoded size
 */
public record Connection(
    ClientId peer,
    @Nullable InetSocketAddress address,
    @Nullable String certificateUser,
    @Nullable Executor loop,
    int responseCopies) {
  public static final Connection IN_PROCESS =
      new Connection(new ClientId("", ""), null, null, null, 1);
}
