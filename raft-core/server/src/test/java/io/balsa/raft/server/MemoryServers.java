package io.balsa.raft.server;

import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import java.nio.file.Path;

/** Servers with real threads and without sockets. */
final class MemoryServers {
  private MemoryServers() {}

  static RaftServer.Builder builder(String name, String seeds, MemoryNetwork network, Path dir) {
    return RaftServer.builder(name, dir.resolve(name), seeds)
        .network(network)
        .logStore(path -> new MemoryLogStore());
  }
}
