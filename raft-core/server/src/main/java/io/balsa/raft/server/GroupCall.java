package io.balsa.raft.server;

import io.balsa.raft.model.MayGrow;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.wire.ClientWire;
import java.util.Optional;

/**
 * A call that a server may permit; see {@link RaftServer.Builder#allowCalls}.
 *
 * @param caller the common name in the caller's verified certificate; empty without TLS
 */
@MayGrow
public record GroupCall(Optional<String> caller, String group, Kind kind) {
  /** What a call does. */
  public enum Kind {
    COMMAND,
    /** A query, or a subscription to events, which can begin with a query. */
    READ,
    /** Any use of the {@link ReplicatedLocks}, whose group is {@code balsa.locks}. */
    LOCK
  }

  static GroupCall of(Optional<String> caller, Request request) {
    Kind kind = request.kind() == ClientWire.Kind.PROPOSE ? Kind.COMMAND : Kind.READ;
    return new GroupCall(
        caller, request.group(), request.group().equals(GroupNames.LOCKS) ? Kind.LOCK : kind);
  }
}
