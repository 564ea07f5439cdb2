package io.balsa.raft.client;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.ClientHandler;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Serves the groups of a host to {@link RaftClient}s, on the port of its transport. Every client that the transport accepts
 * may send any command and query. Thread-safe; no method blocks.
 */
public final class ClientService implements ClientHandler {
  private final Transport transport;
  private final Map<GroupId, Served<?>> groups = new ConcurrentHashMap<>();
  private volatile ClientHandler administration =
      (client, request) -> {
        throw new IllegalStateException("this host doesn't allow administration");
      };

  private ClientService(Transport transport) {
    this.transport = transport;
  }

  /** Returns the service of the transport. The first call creates it, without groups, and lets clients connect. */
  public static synchronized ClientService on(Transport transport) {
    ClientHandler handler = transport.clientHandler().orElseGet(() -> new ClientService(transport));
    if (!(handler instanceof ClientService service)) {
      throw new IllegalStateException("another handler serves the clients; use the service in it");
    }
    transport.serveClients(service);
    return service;
  }

  /** Serves a node until it stops, with {@link SessionLimits#DEFAULT}. Its state machine answers the queries. */
  public <R> void add(RaftNode<SessionResult<R>> node, ResultCodec<R> codec) {
    add(node, codec, SessionLimits.DEFAULT, node::query);
  }

  /**
   * Serves a node until it stops.
   *
   * @param limits the limits with which clients open their sessions; use the same for the members' own sessions
   * @param queries answers a query within ten seconds, without blocking; usually {@code node::query}
   */
  public <R> void add(
      RaftNode<SessionResult<R>> node,
      ResultCodec<R> codec,
      SessionLimits limits,
      BiFunction<ReadMode, Bytes, CompletableFuture<Bytes>> queries) {
    GroupId group = node.status().group();
    Served<R> served = new Served<>(node, codec, limits, queries);
    groups.put(group, served);
    var unused = node.stopped().whenComplete((done, failure) -> groups.remove(group, served));
  }

  /** Sets the handler for {@link RaftClient#administer}, which must check the client's permission. By default, all are refused. */
  public void administration(ClientHandler handler) {
    administration = handler;
  }

  @Override
  public CompletableFuture<Bytes> handle(Optional<X509Certificate> client, Bytes encoded) {
    Request request = Request.decode(encoded);
    Served<?> group = groups.get(request.group());
    return CompletableFuture.completedFuture(request)
        .thenCompose(decoded -> execute(client, decoded, group))
        .exceptionally(failure -> outcomeOf(request, Hosts.unwrap(failure)))
        .thenApply(outcome -> new Response(group == null ? Response.ABSENT : group.rank(), outcome))
        .thenApply(Response::encode);
  }

  private CompletableFuture<Outcome<Bytes>> execute(
      Optional<X509Certificate> client, Request request, @Nullable Served<?> group) {
    if (request.kind() == Request.ADMINISTER) {
      return administration.handle(client, request.body()).thenApply(ClientService::answer);
    } else if (request.kind() == Request.LOCATE) {
      return CompletableFuture.completedFuture(
          answer(Bytes.utf8(String.join("\n", transport.peerEndpoints()))));
    }
    return group == null
        ? CompletableFuture.completedFuture(Response.rejected(RejectReason.NOT_A_MEMBER))
        : group.execute(request);
  }

  private static Outcome<Bytes> answer(Bytes body) {
    return new Outcome.Committed<>(EntryId.ZERO, body);
  }

  private static Outcome<Bytes> outcomeOf(Request request, Throwable failure) {
    if (request.kind() == Request.PROPOSE || failure instanceof NodeStoppedException) {
      return new Outcome.Unknown<>();
    }
    return failure instanceof ReadFailedException read
        ? Response.rejected(read.reason())
        : new Outcome.Refused<>(
            Objects.requireNonNullElse(failure.getMessage(), failure.toString()));
  }

  private record Served<R>(
      RaftNode<SessionResult<R>> node,
      ResultCodec<R> codec,
      SessionLimits limits,
      BiFunction<ReadMode, Bytes, CompletableFuture<Bytes>> queries) {

    CompletableFuture<Outcome<Bytes>> execute(Request request) {
      return switch (request.kind()) {
        case Request.SESSION_LIMITS ->
            CompletableFuture.completedFuture(answer(SessionCodec.encodeLimits(limits)));
        case Request.PROPOSE ->
            node.propose(request.body())
                .thenApply(
                    outcome -> Response.map(outcome, result -> SessionCodec.encode(result, codec)));
        case Request.LINEARIZABLE -> query(ReadMode.LINEARIZABLE, request);
        case Request.LEASE -> query(ReadMode.LEASE, request);
        case Request.LOCAL -> {
          boolean isBehind = node.status().appliedIndex() < request.seenIndex();
          yield query(isBehind ? ReadMode.LINEARIZABLE : ReadMode.LOCAL, request);
        }
        default -> throw new IllegalArgumentException("this host is too old for the request");
      };
    }

    private CompletableFuture<Outcome<Bytes>> query(ReadMode mode, Request request) {
      return queries
          .apply(mode, request.body())
          .thenApply(
              result -> {
                NodeStatus status = node.status();
                return result.size() > Request.BODY_BYTES_MAX
                    ? new Outcome.Refused<>("the result is larger than 16 MiB; query it in parts")
                    : new Outcome.Committed<>(
                        new EntryId(status.term(), status.appliedIndex()), result);
              });
    }

    byte rank() {
      NodeStatus status = node.status();
      if (node.stopped().isDone()
          || status.participation() == Participation.REMOVED
          || !status.membership().contains(status.self())) {
        return Response.ABSENT;
      } else if (status.leader().isEmpty()) {
        return Response.LEADERLESS;
      }
      return status.isLeader() ? Response.LEADER : Response.FOLLOWER;
    }
  }
}
