package io.balsa.spring;

import io.balsa.raft.server.RaftServer;

/** A bean that declares groups, or changes other settings of the server. Such beans run in their order, after the properties. */
@FunctionalInterface
public interface RaftServerCustomizer {
  void customize(RaftServer.Builder server);
}
