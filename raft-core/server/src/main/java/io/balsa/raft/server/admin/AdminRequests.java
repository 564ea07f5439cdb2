package io.balsa.raft.server.admin;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Sends single administrative requests to hosts, directly or through another host. Thread-safe. */
record AdminRequests(ClusterClient client) {
  static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Returns the request that lets a host pass another one on. */
  static AdminRequest relayTo(String endpoint, AdminRequest request) {
    return AdminRequest.newBuilder()
        .setRelay(AdminRequest.Relay.newBuilder().setEndpoint(endpoint).setRequest(request))
        .build();
  }

  /**
   * Sends a request other than a report. Takes the next way to the endpoint as long as the request certainly hasn't arrived, or
   * lacks the permission: one host that admits this client is enough. Blocks.
   */
  AdminAnswer send(ClusterView view, String endpoint, AdminRequest.Builder builder) {
    AdminRequest request = builder.setReadsAnswers(true).build();
    AdminAnswer result = null;
    for (String receiver : receivers(view, endpoint)) {
      AdminAnswer answer =
          sendTo(receiver, receiver.equals(endpoint) ? request : relayTo(endpoint, request));
      if (answer.mayHaveChanged()
          || !(answer.has(Cause.NOT_PERMITTED) || answer.has(Cause.HOST_UNREACHABLE))) {
        return answer;
      } else if (result == null || result.isFinal()) {
        result = answer; // A host that wasn't reached may admit the client later.
      }
    }
    return Objects.requireNonNull(result);
  }

  /** Returns the endpoints to which a request for this one can be sent, the best first. */
  private List<String> receivers(ClusterView view, String endpoint) {
    Optional<String> local = client.hosts().localHost();
    if (local.isPresent()) {
      return List.of(local.get());
    }
    List<String> receivers = new ArrayList<>(view.gateways());
    receivers.remove(endpoint);
    if (!view.relayed().contains(endpoint)) {
      receivers.addFirst(endpoint);
    }
    return receivers;
  }

  private AdminAnswer sendTo(String endpoint, AdminRequest request) {
    CompletableFuture<Outcome<Bytes>> response = ask(endpoint, request);
    // Waits longer than the dialer, which knows whether the request was sent. A request to the
    // server in this process has no other timeout.
    if (!client
        .runtime()
        .awaitQuietly(response.handle((outcome, failure) -> true), TIMEOUT.plusMillis(500))) {
      return AdminAnswer.ofFailure(endpoint, new IOException("no response in time"));
    }
    try {
      return AdminAnswer.decode(endpoint, response.join());
    } catch (CompletionException e) {
      return AdminAnswer.ofFailure(endpoint, e);
    }
  }

  CompletableFuture<Outcome<Bytes>> ask(String endpoint, AdminRequest request) {
    return client
        .hosts()
        .send(
            endpoint,
            new Request(Kind.ADMINISTER, "", Protobuf.encode(request.toBuilder())),
            TIMEOUT)
        .thenApply(Response::outcome);
  }
}
