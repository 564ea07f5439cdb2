package io.balsa.raft.server.host;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.spi.Transport.Dialer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides who may send an administrative request, and passes requests on to other hosts (decision 105). Thread-safe; no method
 * blocks.
 *
 * <p>A host passes on a request for a report from any client, and other requests only from its own administrators. It names itself
 * as their origin. The receiver doesn't believe that, but calls the origin back at the endpoint in its own metadata, and asks whether
 * it has sent exactly this request.
 */
final class Relays {
  /** Shorter than the client's timeout, so that the client learns why there is no response. */
  private static final Duration RELAY_TIMEOUT = Duration.ofMillis(4500);

  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

  private final ServerContext server;
  private final AdminService service;
  private final Dialer dialer;

  /** The requests that this host has passed on, until it has confirmed them or no longer waits for them. */
  private final Set<Bytes> unconfirmed = ConcurrentHashMap.newKeySet();

  Relays(ServerContext server, AdminService service, Dialer dialer) {
    this.server = server;
    this.service = service;
    this.dialer = dialer;
  }

  CompletableFuture<Outcome<Bytes>> execute(Bytes encoded, boolean isAdministrator) {
    AdminRequest request = Protobuf.decode(AdminRequest.parser(), encoded);
    if (request.hasRelay()) {
      return relay(request.getRelay(), isAdministrator);
    } else if (request.hasConfirm()) {
      boolean isOwn = unconfirmed.remove(Protobuf.unwrap(request.getConfirm()));
      return respond(isOwn ? AdminAnswer.DONE : notPermitted());
    } else if (isAdministrator || !request.hasOrigin()) {
      return service.execute(request, isAdministrator);
    }
    return askOrigin(request.getOrigin().getHost(), encoded)
        .thenCompose(answer -> answer.isDone() ? service.execute(request, true) : respond(answer));
  }

  private CompletableFuture<Outcome<Bytes>> relay(
      AdminRequest.Relay relay, boolean isAdministrator) {
    String endpoint = relay.getEndpoint();
    AdminRequest request = relay.getRequest();
    if (!isAdministrator && !(request.hasReport() && isOfAHost(endpoint))) {
      return respond(notPermitted());
    } else if (endpoint.equals(server.settings().endpoint())) {
      return service.execute(request, isAdministrator);
    } else if (request.hasReport()) {
      // Drops all other fields, because a later release may read one of them as a change.
      return passOn(
          endpoint, Protobuf.encode(AdminRequest.newBuilder().setReport(request.getReport())));
    }
    var origin =
        AdminRequest.Origin.newBuilder()
            .setHost(server.name())
            .setNonce(server.runtime().secureRandom().nextLong());
    Bytes own = Protobuf.encode(request.toBuilder().setOrigin(origin));
    unconfirmed.add(own);
    return passOn(endpoint, own).whenComplete((outcome, failure) -> unconfirmed.remove(own));
  }

  private boolean isOfAHost(String endpoint) {
    return server.settings().seeds().containsValue(endpoint)
        || server.metadataForClients().endpoints().contains(endpoint);
  }

  /** Returns the other host's outcome, or an {@link AdminAnswer} that says why there is none. */
  private CompletableFuture<Outcome<Bytes>> passOn(String endpoint, Bytes request) {
    return dial(endpoint, request, RELAY_TIMEOUT)
        .exceptionally(failure -> whySilent(endpoint, Failures.unwrap(failure)).encode(true));
  }

  private static AdminAnswer whySilent(String endpoint, Throwable failure) {
    return failure instanceof Dialer.NoListenerException
        ? AdminAnswer.later(
            Problem.of(Cause.HOST_DOWN)
                .withEndpoint(endpoint)
                .withDetail(String.valueOf(failure.getMessage())))
        : AdminAnswer.ofFailure(endpoint, failure);
  }

  private CompletableFuture<Outcome<Bytes>> dial(String endpoint, Bytes body, Duration timeout) {
    long own = server.host().identity().cluster();
    return dialer
        .request(endpoint, new Request(Kind.ADMINISTER, "", body).encode(own), timeout)
        .thenApply(Response::decode)
        .thenApply(response ->
            HostIdentity.areForeign(own, response.cluster())
                ? AdminAnswer.later(foreign(endpoint, response.cluster(), own)).encode(true)
                : response.outcome());
  }

  private Problem foreign(String endpoint, long other, long own) {
    return Problem.of(Cause.OTHER_CLUSTER)
        .withEndpoint(endpoint)
        .withDetail(
            "%s belongs to cluster %s, but %s uses cluster %s"
                .formatted(
                    endpoint, HostIdentity.format(other), server.name(), HostIdentity.format(own)));
  }

  /** Returns {@link AdminAnswer#DONE} if the host confirms that it has sent the request. */
  private CompletableFuture<AdminAnswer> askOrigin(String host, Bytes request) {
    String endpoint = endpointOf(host);
    if (endpoint.isEmpty()) {
      return CompletableFuture.completedFuture(notPermitted());
    }
    Bytes question = Protobuf.encode(AdminRequest.newBuilder().setConfirm(Protobuf.wrap(request)));
    return dial(endpoint, question, CONFIRMATION_TIMEOUT)
        .thenApply(outcome ->
            AdminAnswer.isEncodedIn(outcome) && AdminAnswer.decode(endpoint, outcome).isDone()
                ? AdminAnswer.DONE
                : notPermitted())
        .exceptionally(failure ->
            AdminAnswer.later(
                Problem.of(Cause.HOST_UNREACHABLE)
                    .withHost(host)
                    .withEndpoint(endpoint)
                    .withDetail(server.name() + " can't have it confirm its request")));
  }

  /** Returns the endpoint of a host, or "". The seeds count only without metadata, because they may still name a removed host. */
  private String endpointOf(String host) {
    Metadata metadata = server.metadataForClients();
    return metadata.hosts().isEmpty()
        ? server.settings().seeds().entrySet().stream()
            .filter(seed -> seed.getKey().value().equals(host))
            .map(Map.Entry::getValue)
            .findAny()
            .orElse("")
        : metadata.host(host).getEndpoint();
  }

  private AdminAnswer notPermitted() {
    return AdminAnswer.refused(List.of(Problem.of(Cause.NOT_PERMITTED).withHost(server.name())));
  }

  private static CompletableFuture<Outcome<Bytes>> respond(AdminAnswer answer) {
    return CompletableFuture.completedFuture(answer.encode(true));
  }
}
