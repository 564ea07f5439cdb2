package io.balsa.raft.server.rpc;

import io.balsa.raft.server.wire.ClientWire.Rank;
import java.util.concurrent.CompletableFuture;

/** The server in a client's own process, which it calls without the network. Thread-safe; no method blocks. */
public interface LocalServer {
  String endpoint();

  /** Returns the id of the server's cluster; 0 if it has none. */
  long cluster();

  Rank rank(String group);

  CompletableFuture<Response> execute(Request request, boolean isAdministrator);
}
