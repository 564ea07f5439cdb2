package io.balsa.raft.server.host;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.events.EventFeed;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.LocalServer;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.rpc.SessionCodec;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.Rank;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.session.SessionGateway;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport.Client;
import io.balsa.raft.spi.Transport.ClientHandler;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;

/** Serves a host's groups and its administration to clients. Thread-safe; no method blocks. */
final class ClientService implements ClientHandler, LocalServer {
  private static final SessionLimits LIMITS =
      SessionLimits.DEFAULT.withCommandsMax(1024).withResultBytesMax(1 << 20);

  private final ServerContext server;
  private final Relays admin;
  private final Predicate<RaftNode<?>> isEnding;
  private final RaftRuntime.Lane timers;
  private final CommandResponses responses;
  private final Optional<String> ownName;
  private final Map<String, Served> groups = new ConcurrentHashMap<>();

  /** @param isEnding whether a replica belongs to a deleted group, although it still runs */
  ClientService(
      ServerContext server,
      Relays admin,
      Predicate<RaftNode<?>> isEnding,
      RaftRuntime.Lane timers) {
    this.isEnding = isEnding;
    this.timers = timers;
    this.server = server;
    this.admin = admin;
    this.responses = new CommandResponses(server.runtime());
    this.ownName = server.settings().network().nameOf(server.settings().self());
  }

  @Override
  public String endpoint() {
    return server.settings().endpoint();
  }

  @Override
  public long cluster() {
    return server.host().identity().cluster();
  }

  private SessionLimits limits() {
    return LIMITS.withTtl(server.settings().sessionTtl());
  }

  /** Serves a replica until it stops. Refuses the commands that are reserved for members. */
  void add(
      String name,
      RaftNode<SessionResult<Bytes>> node,
      StateMachine<Bytes> machine,
      DivergenceCheck check,
      EventFeed events,
      Predicate<Bytes> isReserved) {
    Served served =
        new Served(
            node,
            machine,
            check,
            new SessionGateway<>(node, limits(), isReserved, machine.callersSince()),
            events,
            new LagMonitor(node, timers));
    groups.put(name, served);
    var _ = node.stopped().whenComplete((done, failure) -> groups.remove(name, served));
  }

  Optional<RaftNode<?>> node(String group) {
    return Optional.ofNullable(groups.get(group)).map(served -> served.check().guardedNode());
  }

  @Override
  public Rank rank(String group) {
    Served served = groups.get(group);
    return served == null || isEnding.test(served.node()) ? Rank.ABSENT : served.rank();
  }

  @Override
  public CompletableFuture<Bytes> handle(Client client, Bytes encoded) {
    WireRequest wire = Protobuf.decode(WireRequest.parser(), encoded);
    long own = cluster();
    if (HostIdentity.areForeign(wire.getCluster(), own)) {
      return CompletableFuture.completedFuture(
          new Response(Rank.ABSENT, own, Response.rejected(RejectReason.NOT_A_MEMBER)).encode());
    }
    boolean isAdministrator =
        wire.getKind() == Kind.ADMINISTER && server.settings().isAdministrator().test(client);
    return execute(Request.of(wire), client.name(), isAdministrator).thenApply(Response::encode);
  }

  @Override
  public CompletableFuture<Response> execute(Request request, boolean isAdministrator) {
    return execute(request, ownName, isAdministrator);
  }

  private CompletableFuture<Response> execute(
      Request request, Optional<String> caller, boolean isAdministrator) {
    return CompletableFuture.completedFuture(request)
        .thenCompose(received -> dispatch(received, caller, isAdministrator))
        .exceptionally(failure -> outcomeOf(request, Failures.unwrap(failure)))
        .thenApply(outcome -> new Response(rank(request.group()), cluster(), outcome));
  }

  private CompletableFuture<Outcome<Bytes>> dispatch(
      Request request, Optional<String> caller, boolean isAdministrator) {
    return switch (request.kind()) {
      case ADMINISTER -> admin.execute(request.body(), isAdministrator);
      case LOCATE ->
          CompletableFuture.completedFuture(
              answer(Bytes.utf8(String.join("\n", server.metadataForClients().endpoints()))));
      case PROPOSE ->
          inGroup(
              request,
              caller,
              served ->
                  served
                      .gateway()
                      .propose(SessionCodec.decodeCommands(request.body()), caller)
                      .thenApply(responses::first));
      case REMAINDER ->
          CompletableFuture.completedFuture(responses.next(request.body().getLong(0)));
      case LINEARIZABLE ->
          inGroup(request, caller, served -> served.query(ReadMode.LINEARIZABLE, request, caller));
      case LEASE ->
          inGroup(request, caller, served -> served.query(ReadMode.LEASE, request, caller));
      case LOCAL -> inGroup(request, caller, served -> served.queryLocally(request, caller));
      case SUBSCRIBE -> inGroup(request, caller, served -> served.subscribe(request, caller));
      case EVENTS -> inGroup(request, caller, served -> served.poll(request));
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          CompletableFuture.completedFuture(
              new Outcome.Refused<>("this host is too old for the request; upgrade it"));
    };
  }

  private CompletableFuture<Outcome<Bytes>> inGroup(
      Request request,
      Optional<String> caller,
      Function<Served, CompletableFuture<Outcome<Bytes>>> action) {
    if (!server.settings().isPermitted().test(caller, request)) {
      return CompletableFuture.completedFuture(
          new Outcome.Refused<>(
              server.name()
                  + " doesn't permit this call by this client; see RaftServer.Builder.allowCalls"));
    }
    Served served = groups.get(request.group());
    return served == null || isEnding.test(served.node()) || served.check().isQuarantined()
        ? CompletableFuture.completedFuture(Response.rejected(RejectReason.NOT_A_MEMBER))
        : action.apply(served).thenCompose(served::ifPermitted);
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

  private record Served(
      RaftNode<SessionResult<Bytes>> node,
      StateMachine<Bytes> machine,
      DivergenceCheck check,
      SessionGateway<Bytes> gateway,
      EventFeed events,
      LagMonitor lag) {

    CompletableFuture<Outcome<Bytes>> subscribe(Request request, Optional<String> caller) {
      lag.onRead(true);
      return events.subscribe(request.body(), query -> answer(query, caller));
    }

    /** Runs on the apply thread. */
    private Bytes answer(Bytes query, Optional<String> caller) {
      return gateway.queryAs(caller, () -> machine.query(query));
    }

    CompletableFuture<Outcome<Bytes>> poll(Request request) {
      lag.onRead(false);
      return events.poll(request.body());
    }

    CompletableFuture<Outcome<Bytes>> queryLocally(Request request, Optional<String> caller) {
      NodeStatus status = node.status();
      boolean isBehind = status.appliedIndex() < Math.max(1, request.seenIndex());
      return query(isBehind ? ReadMode.LINEARIZABLE : ReadMode.LOCAL, request, caller);
    }

    CompletableFuture<Outcome<Bytes>> query(
        ReadMode mode, Request request, Optional<String> caller) {
      lag.onRead(mode != ReadMode.LOCAL);
      return node.query(mode, () -> answer(request.body(), caller))
          .thenApply(result -> {
            NodeStatus status = node.status();
            return Response.ofQuery(new EntryId(status.term(), status.appliedIndex()), result);
          });
    }

    /**
     * Replaces the outcome with "unknown" if the replica is now quarantined. The request may have waited for the very entry that
     * revealed the divergence.
     */
    CompletableFuture<Outcome<Bytes>> ifPermitted(Outcome<Bytes> outcome) {
      return check.mayAnswerNow()
          ? CompletableFuture.completedFuture(outcome)
          : check.mayAnswer().thenApply(mayAnswer -> mayAnswer ? outcome : new Outcome.Unknown<>());
    }

    Rank rank() {
      NodeStatus status = node.status();
      if (node.stopped().isDone()
          || check.isQuarantined()
          || status.participation() != Participation.MEMBER
          || !status.membership().contains(status.self())) {
        return Rank.ABSENT;
      } else if (status.leader().isEmpty()) {
        return Rank.LEADERLESS;
      } else if (status.isLeader()) {
        return Rank.LEADER;
      }
      return lag.isLagging() || status.stall().isPresent() ? Rank.LAGGING : Rank.FOLLOWER;
    }
  }
}
