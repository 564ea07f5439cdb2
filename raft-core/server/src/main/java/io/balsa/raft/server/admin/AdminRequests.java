package io.balsa.raft.server.admin;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Sends single administrative requests to hosts. Thread-safe. */
record AdminRequests(ClusterClient client) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Sends a request other than a report. Blocks. */
  AdminAnswer send(String endpoint, AdminRequest.Builder request) {
    try {
      return AdminAnswer.decode(endpoint, await(ask(endpoint, request)));
    } catch (CompletionException e) {
      return AdminAnswer.ofFailure(endpoint, e);
    }
  }

  CompletableFuture<Outcome<Bytes>> ask(String endpoint, AdminRequest.Builder request) {
    Bytes body = Protobuf.encode(request.setReadsAnswers(true));
    return client
        .hosts()
        .send(endpoint, new Request(Kind.ADMINISTER, "", body), TIMEOUT)
        .thenApply(Response::outcome);
  }

  /**
   * Like {@link CompletableFuture#join}, with a timeout. A request to the server in this process bypasses the dialer and its
   * timeout.
   */
  <T> T await(CompletableFuture<T> answer) {
    try {
      if (client.runtime().await(answer, TIMEOUT)) {
        return answer.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new CompletionException(new IOException("no response in time"));
  }
}
