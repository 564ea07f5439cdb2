package io.balsa.raft.client;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.client.wire.ClientWire.Kind;
import io.balsa.raft.client.wire.ClientWire.Rank;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.session.SessionGateway;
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
import java.util.function.Function;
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
    Served<R> served = new Served<>(node, new SessionGateway<>(node), codec, limits, queries);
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
        .thenApply(outcome -> new Response(group == null ? Rank.ABSENT : group.rank(), 0, outcome))
        .thenApply(Response::encode);
  }

  private CompletableFuture<Outcome<Bytes>> execute(
      Optional<X509Certificate> client, Request request, @Nullable Served<?> group) {
    return switch (request.kind()) {
      case ADMINISTER ->
          administration.handle(client, request.body()).thenApply(ClientService::answer);
      case LOCATE ->
          CompletableFuture.completedFuture(
              answer(Bytes.utf8(String.join("\n", transport.peerEndpoints()))));
      case SESSION_LIMITS -> inGroup(group, Served::sessionLimits);
      case PROPOSE -> inGroup(group, served -> served.propose(request.body()));
      case LINEARIZABLE -> inGroup(group, served -> served.query(ReadMode.LINEARIZABLE, request));
      case LEASE -> inGroup(group, served -> served.query(ReadMode.LEASE, request));
      case LOCAL -> inGroup(group, served -> served.queryLocally(request));
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          CompletableFuture.completedFuture(
              new Outcome.Refused<>("this host is too old for the request; upgrade it"));
    };
  }

  private static CompletableFuture<Outcome<Bytes>> inGroup(
      @Nullable Served<?> group, Function<Served<?>, CompletableFuture<Outcome<Bytes>>> action) {
    return group == null
        ? CompletableFuture.completedFuture(Response.rejected(RejectReason.NOT_A_MEMBER))
        : action.apply(group);
  }

  private static Outcome<Bytes> answer(Bytes body) {
    return new Outcome.Committed<>(EntryId.ZERO, body);
  }

  private static Outcome<Bytes> outcomeOf(Request request, Throwable failure) {
    if (request.kind() == Kind.PROPOSE || failure instanceof NodeStoppedException) {
      return new Outcome.Unknown<>();
    }
    return failure instanceof ReadFailedException read
        ? Response.rejected(read.reason())
        : new Outcome.Refused<>(
            Objects.requireNonNullElse(failure.getMessage(), failure.toString()));
  }

  private record Served<R>(
      RaftNode<SessionResult<R>> node,
      SessionGateway<R> gateway,
      ResultCodec<R> codec,
      SessionLimits limits,
      BiFunction<ReadMode, Bytes, CompletableFuture<Bytes>> queries) {

    CompletableFuture<Outcome<Bytes>> sessionLimits() {
      return CompletableFuture.completedFuture(answer(SessionCodec.encodeLimits(limits)));
    }

    CompletableFuture<Outcome<Bytes>> propose(Bytes command) {
      return gateway
          .propose(command)
          .thenApply(
              outcome ->
                  Response.map(outcome, result -> Optional.of(SessionCodec.encode(result, codec))));
    }

    CompletableFuture<Outcome<Bytes>> queryLocally(Request request) {
      boolean isBehind = node.status().appliedIndex() < request.seenIndex();
      return query(isBehind ? ReadMode.LINEARIZABLE : ReadMode.LOCAL, request);
    }

    CompletableFuture<Outcome<Bytes>> query(ReadMode mode, Request request) {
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

    Rank rank() {
      NodeStatus status = node.status();
      if (node.stopped().isDone()
          || status.participation() == Participation.REMOVED
          || !status.membership().contains(status.self())) {
        return Rank.ABSENT;
      } else if (status.leader().isEmpty()) {
        return Rank.LEADERLESS;
      }
      return status.isLeader() ? Rank.LEADER : Rank.FOLLOWER;
    }
  }
}
