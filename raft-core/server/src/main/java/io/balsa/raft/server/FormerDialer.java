package io.balsa.raft.server;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Rank;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport.Dialer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Answers a client's queries from the state machine of a {@link FormerReplica}, as the leader of a cluster would. Thread-safe. */
final class FormerDialer implements Dialer {
  private static final long CLUSTER = 1;

  private final StateMachine<Bytes> machine;

  FormerDialer(StateMachine<Bytes> machine) {
    this.machine = machine;
  }

  @Override
  public CompletableFuture<Bytes> request(String endpoint, Bytes encoded, Duration timeout) {
    Request request = Request.of(Protobuf.decode(WireRequest.parser(), encoded));
    Outcome<Bytes> outcome =
        switch (request.kind()) {
          case LOCATE -> new Outcome.Committed<>(EntryId.ZERO, Bytes.utf8(endpoint));
          case LINEARIZABLE, LEASE, LOCAL -> query(request.body());
          default -> new Outcome.Refused<>("a former replica answers only queries");
        };
    return CompletableFuture.completedFuture(new Response(Rank.LEADER, CLUSTER, outcome).encode());
  }

  private synchronized Outcome<Bytes> query(Bytes query) {
    try {
      return new Outcome.Committed<>(EntryId.ZERO, machine.query(query));
    } catch (RuntimeException e) {
      return new Outcome.Refused<>(e.toString());
    }
  }
}
