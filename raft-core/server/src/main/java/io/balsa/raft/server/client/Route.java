package io.balsa.raft.server.client;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.Rank;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests for a group to its best known replica. While this isn't the leader, asks all hosts in parallel, so a
 * silent host doesn't delay the search. Meanwhile, a follower forwards the requests. Thread-safe.
 */
final class Route {
  /** The timeout of one attempt. It exceeds a node's default timeouts, so that the node's more precise outcome arrives first. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The time without a response after which the client looks for another leader. A frozen or disconnected leader sends no error,
   * and lease renewals can't wait for the attempt's timeout.
   */
  private static final Duration SILENCE = Duration.ofMillis(500);

  /**
   * How many times the search for the leader asks the hosts after the last request. Together, these rounds outlast a session's
   * backoff.
   */
  private static final int ROUNDS = 12;

  private static final String NO_REPLICA = "has no replica that serves";

  private final String group;
  private final Hosts hosts;
  private final RaftRuntime.Lane lane;

  // The following fields are guarded by the monitor of this object.
  private final Set<String> asking = new HashSet<>();
  private final Map<String, String> problems = new TreeMap<>();
  private String target = "";
  private Rank rank = Rank.ABSENT;
  private long seenIndex;
  private int roundsLeft;

  Route(String group, Hosts hosts, RaftRuntime.Lane lane) {
    this.group = group;
    this.hosts = hosts;
    this.lane = lane;
  }

  /** Makes one attempt. The future never fails. */
  CompletableFuture<Outcome<Bytes>> send(Request request) {
    if (request.body().size() > Request.BODY_BYTES_MAX) {
      return CompletableFuture.completedFuture(Response.rejected(RejectReason.TOO_LARGE));
    }
    String host;
    synchronized (this) {
      searchUnlessLeader();
      if (rank == Rank.ABSENT) {
        return CompletableFuture.completedFuture(Response.rejected(RejectReason.NO_LEADER));
      }
      host = target;
    }
    CompletableFuture<Outcome<Bytes>> attempt =
        hosts
            .send(host, request, ATTEMPT_TIMEOUT)
            .handle((response, failure) ->
                failure == null
                    ? onResponse(host, response)
                    : onFailure(host, Failures.unwrap(failure)));
    if (request.kind() == Kind.PROPOSE
        || request.kind() == Kind.REMAINDER) { // A query may be slow itself.
      var timer = lane.repeat(SILENCE, () -> onSilence(host, attempt));
      var _ = attempt.whenComplete((outcome, failure) -> timer.cancel());
    }
    return attempt;
  }

  /** Returns the highest log index whose effect this client has seen in a response. */
  synchronized long seenIndex() {
    return seenIndex;
  }

  /** Handles an overdue response: searches for the leader again, and ends the attempt as unknown once another host leads. */
  private void onSilence(String host, CompletableFuture<Outcome<Bytes>> attempt) {
    synchronized (this) {
      if (host.equals(target) && rank == Rank.LEADER) {
        rank = Rank.FOLLOWER;
      }
      if (rank != Rank.LEADER) {
        searchUnlessLeader();
        return;
      }
    }
    attempt.complete(new Outcome.Unknown<>());
  }

  private synchronized Outcome<Bytes> onResponse(String host, Response response) {
    rate(host, response.rank());
    searchUnlessLeader();
    if (response.outcome() instanceof Outcome.Committed<Bytes> committed) {
      seenIndex = Math.max(seenIndex, committed.id().index());
      problems.remove(host);
    } else if (response.outcome() instanceof Outcome.Rejected<Bytes> rejected) {
      problems.put(host, rejected.reason().explanation());
      if (rejected.reason() == RejectReason.NOT_A_MEMBER) { // final only for a member's session
        return Response.rejected(RejectReason.NO_LEADER);
      }
    }
    return response.outcome();
  }

  private synchronized Outcome<Bytes> onFailure(String host, Throwable failure) {
    rate(host, Rank.ABSENT);
    problems.put(host, String.valueOf(failure.getMessage()));
    searchUnlessLeader();
    boolean isUnsent = failure instanceof ConnectException;
    return isUnsent ? Response.rejected(RejectReason.NO_LEADER) : new Outcome.Unknown<>();
  }

  private void rate(String host, Rank hostRank) {
    if (hostRank.compareTo(rank) > 0 || host.equals(target)) {
      target = host;
      rank = hostRank;
    }
  }

  private void searchUnlessLeader() {
    if (rank != Rank.LEADER) {
      if (roundsLeft == 0) {
        lane.execute(() -> search(0));
      }
      roundsLeft = ROUNDS;
    }
  }

  private void search(int round) {
    Set<String> known = hosts.known();
    synchronized (this) {
      roundsLeft = rank == Rank.LEADER ? 0 : roundsLeft - 1;
      if (roundsLeft == 0) {
        return;
      }
      problems.keySet().retainAll(known);
    }
    known.forEach(this::ask);
    lane.schedule(Calls.BACKOFF.pause(round), () -> search(round + 1));
  }

  private void ask(String host) {
    synchronized (this) {
      if (!asking.add(host)) {
        return;
      }
    }
    var _ =
        hosts
            .locate(host, group)
            .whenComplete((response, failure) -> onLocated(host, response, failure));
  }

  private synchronized void onLocated(String host, Response response, @Nullable Throwable failure) {
    asking.remove(host);
    rate(host, failure == null ? response.rank() : Rank.ABSENT);
    if (failure != null) {
      problems.put(host, String.valueOf(Failures.unwrap(failure).getMessage()));
    } else if (response.rank().compareTo(Rank.LAGGING) < 0) {
      problems.put(host, describe(response));
    }
  }

  private static String describe(Response response) {
    if (response.cluster() == NO_CLUSTER) {
      return "belongs to no cluster; see RaftAdmin.bootstrap and addHost";
    }
    return response.rank() == Rank.ABSENT ? NO_REPLICA : "knows no leader";
  }

  /** Adds the last problem with each host to an exception, as its cause. */
  synchronized Throwable explain(Throwable failure) {
    String advice =
        problems.values().stream().allMatch(NO_REPLICA::equals)
            ? ". Check the name; RaftAdmin.status lists the groups, and the replicas that have stopped or diverged"
            : "";
    return problems.isEmpty()
        ? failure
        : failure.initCause(
            new IOException("the last problems with " + group + ": " + problems + advice));
  }
}
