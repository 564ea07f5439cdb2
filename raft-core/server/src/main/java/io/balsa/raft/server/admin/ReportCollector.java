package io.balsa.raft.server.admin;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.Calls;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Collects the reports of all known hosts, and then of the further hosts that they name. A host that the client reaches, its
 * <i>gateway</i>, fetches the reports that the client doesn't get. Only a gateway's failure to connect shows that a host is down.
 * Used once; blocks.
 */
final class ReportCollector {
  /** How long the client waits for its own connections, once it has a gateway. */
  private static final Duration HEAD_START = Duration.ofMillis(500);

  private static final Silence LATE =
      new Silence(Problem.of(Cause.HOST_UNREACHABLE).withDetail("no response in time"));

  private final ClusterClient client;
  private final AdminRequests requests;
  private final AdminRequest request;
  private final ClusterView view = new ClusterView();

  /** The reports of the hosts that the client reaches, and that pass requests on; by endpoint. */
  private final Map<String, HostReport> gateways = new LinkedHashMap<>();

  private sealed interface Answer {}

  private record Report(HostReport content, boolean isRelayed) implements Answer {
    boolean isOfGateway() {
      return !isRelayed && content.getRelays();
    }
  }

  private record Silence(Problem why) implements Answer {}

  /** @param isComplete whether the reports cover all groups, and not only the metadata group */
  ReportCollector(ClusterClient client, AdminRequests requests, boolean isComplete) {
    this.client = client;
    this.requests = requests;
    request = AdminRequest.newBuilder().setReport(isComplete).build();
  }

  ClusterView collect() {
    Calls.requireMayBlock();
    Set<String> asked = new HashSet<>();
    Set<String> next = client.hosts().known();
    while (!next.isEmpty()) {
      askAll(next);
      asked.addAll(next);
      next = new TreeSet<>(view.metadata().endpoints());
      if (view.metadata().isBlank()) { // The host may have been emptied.
        for (HostReport report : view.reports().values()) {
          next.addAll(report.getSeedsMap().values());
        }
      }
      next.removeAll(asked);
    }
    view.gateways().addAll(gateways.keySet());
    if (!view.current().isEmpty()) {
      client.hosts().learn(view.metadata().endpoints());
    }
    return view;
  }

  private void askAll(Set<String> endpoints) {
    Map<String, CompletableFuture<Answer>> answers = new LinkedHashMap<>();
    endpoints.forEach(endpoint -> answers.put(endpoint, askDirectly(endpoint)));
    CompletableFuture<Void> all = allOf(answers.values());
    if (gateways.isEmpty()) {
      await(CompletableFuture.anyOf(all, firstGateway(answers.values())), AdminRequests.TIMEOUT);
    }
    await(all, HEAD_START);
    answers.forEach((endpoint, answer) -> noteGateway(endpoint, answer.getNow(LATE)));
    answers.replaceAll((endpoint, direct) ->
        isOfTheHost(direct.getNow(LATE))
            ? direct
            : gatewayTo(endpoint)
                .map(gateway -> either(direct, askThrough(gateway, endpoint)))
                .orElse(direct));
    await(allOf(answers.values()), AdminRequests.TIMEOUT);
    answers.forEach((endpoint, answer) -> add(endpoint, answer.getNow(LATE)));
  }

  /** From outside the cluster's network, an endpoint may lead nowhere, or to another cluster. */
  private static boolean isOfTheHost(Answer answer) {
    return !saysNothing(answer)
        && !(answer instanceof Silence silence && silence.why().cause() == Cause.OTHER_CLUSTER);
  }

  private void await(CompletableFuture<?> event, Duration timeout) {
    var _ = client.runtime().awaitQuietly(event, timeout);
  }

  private static CompletableFuture<Void> allOf(Collection<CompletableFuture<Answer>> answers) {
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new));
  }

  private static CompletableFuture<Answer> firstGateway(
      Collection<CompletableFuture<Answer>> answers) {
    CompletableFuture<Answer> first = new CompletableFuture<>();
    for (CompletableFuture<Answer> answer : answers) {
      var _ =
          answer.thenApply(done ->
              done instanceof Report report && report.isOfGateway() && first.complete(done));
    }
    return first;
  }

  private void noteGateway(String endpoint, Answer answer) {
    if (answer instanceof Report report && report.isOfGateway()) {
      gateways.put(endpoint, report.content());
    }
  }

  private void add(String endpoint, Answer answer) {
    noteGateway(endpoint, answer);
    switch (answer) {
      case Silence silence -> view.addSilence(endpoint, silence.why());
      case Report report -> {
        view.add(endpoint, report.content());
        if (report.isRelayed()) {
          view.relayed().add(endpoint);
        }
      }
    }
  }

  /** Returns a gateway that knows the endpoint. Prefers one that is in touch with the leader of the metadata group. */
  private Optional<String> gatewayTo(String endpoint) {
    return gateways.entrySet().stream()
        .filter(gateway -> knows(gateway.getValue(), endpoint))
        .max(
            Comparator.comparing(
                gateway -> ClusterView.replicaOf(gateway.getValue(), Metadata.GROUP).getReady()))
        .map(Map.Entry::getKey);
  }

  private static boolean knows(HostReport gateway, String endpoint) {
    return gateway.getSeedsMap().containsValue(endpoint)
        || gateway.getMetadata().getHostsList().stream()
            .anyMatch(host -> host.getEndpoint().equals(endpoint));
  }

  /** Returns the first report. Without one, returns what the gateway has found, unless the client knows more. */
  private static CompletableFuture<Answer> either(
      CompletableFuture<Answer> direct, CompletableFuture<Optional<Answer>> relayed) {
    CompletableFuture<Answer> result =
        direct.thenCombine(
            relayed,
            (own, other) ->
                own instanceof Report
                        || (other.filter(ReportCollector::saysNothing).isPresent()
                            && !saysNothing(own))
                    ? own
                    : other.orElse(own));
    var _ = direct.thenApply(own -> own instanceof Report && result.complete(own));
    var _ =
        relayed.thenAccept(
            other -> other.filter(Report.class::isInstance).ifPresent(result::complete));
    return result;
  }

  private static boolean saysNothing(Answer answer) {
    return answer instanceof Silence silence && silence.why().cause() == Cause.HOST_UNREACHABLE;
  }

  private CompletableFuture<Answer> askDirectly(String endpoint) {
    return requests
        .ask(endpoint, request)
        .thenApply(outcome -> read(endpoint, outcome, false))
        .exceptionally(failure -> {
          Problem why = AdminAnswer.ofFailure(endpoint, failure).obstacles().getFirst();
          return new Silence(
              client.hosts().isForeign(endpoint)
                  ? Problem.of(Cause.OTHER_CLUSTER).withDetail(why.detail())
                  : why);
        });
  }

  /** The result is empty if the gateway fails, or refuses. */
  private CompletableFuture<Optional<Answer>> askThrough(String gateway, String endpoint) {
    return requests
        .ask(gateway, AdminRequests.relayTo(endpoint, request))
        .thenApply(outcome ->
            outcome instanceof Outcome.Committed && !isRefusal(gateway, outcome)
                ? Optional.of(read(endpoint, outcome, true))
                : Optional.<Answer>empty())
        .exceptionally(failure -> Optional.empty());
  }

  private static boolean isRefusal(String gateway, Outcome<Bytes> outcome) {
    return AdminAnswer.isEncodedIn(outcome) && AdminAnswer.decode(gateway, outcome).isFinal();
  }

  private static Answer read(String endpoint, Outcome<Bytes> outcome, boolean isRelayed) {
    if (AdminAnswer.isEncodedIn(outcome)) {
      return new Silence(AdminAnswer.decode(endpoint, outcome).obstacles().getFirst());
    } else if (outcome instanceof Outcome.Committed<Bytes> committed) {
      HostReport report = Protobuf.decode(HostReport.parser(), committed.result());
      return report.getCluster() == NO_CLUSTER
          ? new Silence(Problem.of(Cause.HOST_WITHOUT_CLUSTER))
          : new Report(report, isRelayed);
    }
    return new Silence(Problem.of(Cause.HOST_STARTING));
  }
}
