package io.balsa.raft.server.admin;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.Calls;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Collects the reports of all known hosts, and then of the further hosts that their metadata names. Blocks. */
record ReportCollector(ClusterClient client, AdminRequests requests) {
  /** @param isComplete whether the reports cover all groups, and not only the metadata group */
  ClusterView collect(boolean isComplete) {
    Calls.requireMayBlock();
    ClusterView view = new ClusterView();
    Set<String> asked = new HashSet<>();
    Set<String> next = client.hosts().known();
    while (!next.isEmpty()) {
      Map<String, CompletableFuture<Outcome<Bytes>>> answers = new LinkedHashMap<>();
      next.forEach(endpoint ->
          answers.put(
              endpoint, requests.ask(endpoint, AdminRequest.newBuilder().setReport(isComplete))));
      answers.forEach((endpoint, answer) -> add(view, endpoint, answer));
      asked.addAll(next);
      next = new TreeSet<>(view.metadata().endpoints());
      next.removeAll(asked);
    }
    if (!view.current().isEmpty()) {
      client.hosts().learn(view.metadata().endpoints());
    }
    return view;
  }

  private void add(ClusterView view, String endpoint, CompletableFuture<Outcome<Bytes>> answer) {
    try {
      if (requests.await(answer) instanceof Outcome.Committed<Bytes> committed) {
        HostReport report = Protobuf.decode(HostReport.parser(), committed.result());
        if (report.getCluster() == NO_CLUSTER) {
          view.addSilence(endpoint, Problem.of(Cause.HOST_WITHOUT_CLUSTER));
        } else {
          view.add(endpoint, report);
        }
      } else {
        view.addSilence(endpoint, Problem.of(Cause.HOST_STARTING));
      }
    } catch (CompletionException e) {
      Problem silence = AdminAnswer.ofFailure(endpoint, e).obstacles().getFirst();
      view.addSilence(
          endpoint,
          client.hosts().isForeign(endpoint)
              ? Problem.of(Cause.OTHER_CLUSTER).withDetail(silence.detail())
              : silence);
    }
  }
}
