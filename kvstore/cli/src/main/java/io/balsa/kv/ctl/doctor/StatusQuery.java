package io.balsa.kv.ctl.doctor;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.health.EndpointRules;
import io.balsa.kv.model.RestoredClusterId;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.raft.model.HostIdentity;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Asks all endpoints at once for the status of the cluster. The usual client would skip members that serve no requests,
 * and would settle for the view of an isolated member. Not thread-safe.
 */
final class StatusQuery implements AutoCloseable {
  private final Map<String, StoreClient> members = new LinkedHashMap<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Client client;

  /** @param refusal why the member has returned only its public status */
  record Answer(
      String url, StoreClient member, ClusterStatusResponse status, Optional<Status> refusal) {
    /** Returns a line that says why the member has withheld its detailed status; empty if it hasn't. */
    String note() {
      return refusal
          .map(reason -> "No details from " + EndpointFailure.of(url, reason) + "\n")
          .orElse("");
    }

    /** Adds the other endpoints' failures to the health report. */
    Answer with(List<EndpointFailure> failures) {
      return new Answer(url, member, EndpointRules.amend(status, failures), refusal);
    }

    private long views() {
      return status.getMembersList().stream().filter(one -> one.getError().isEmpty()).count();
    }

    private Answer beside(List<EndpointRules.OtherCluster> others) {
      return new Answer(url, member, EndpointRules.addClusters(status, others), refusal);
    }

    /** A member that is still starting may know only a part of its cluster's id, or none. */
    private boolean isForeignTo(Answer other) {
      return HostIdentity.areForeign(status.getRaftClusterId(), other.status.getRaftClusterId())
          // A member of an earlier release reports no Raft cluster.
          || EndpointRules.isDisplaced(status) != EndpointRules.isDisplaced(other.status)
          || (knowsCluster() && other.knowsCluster()
              ? cluster() != other.cluster()
              : HostIdentity.areForeign(
                  RestoredClusterId.partial(cluster()),
                  RestoredClusterId.partial(other.cluster())));
    }

    private boolean knowsCluster() {
      return cluster() != RestoredClusterId.partial(cluster());
    }

    private long cluster() {
      return status.getHeader().getClusterId();
    }
  }

  /** @param best the answer that rests on the most members' views, and among those the most detailed and severe. If the
   * endpoints belong to several clusters, it is that of a working one, and has a finding about the others */
  record Result(Optional<Answer> best, List<EndpointFailure> failures) {}

  StatusQuery(Client client) {
    client.checkFormat();
    this.client = client;
    client.endpoints(false).forEach(url -> members.computeIfAbsent(url, client::pinnedTo));
  }

  Result ask() {
    Map<String, Future<Answer>> calls = new LinkedHashMap<>();
    members.forEach((url, member) -> calls.put(url, threads.submit(() -> ask(url, member))));
    List<Answer> answers = new ArrayList<>();
    List<EndpointFailure> failures = new ArrayList<>();
    calls.forEach((url, call) -> {
      try {
        answers.add(Client.await(call));
      } catch (StatusRuntimeException e) {
        failures.add(EndpointFailure.of(url, e.getStatus()));
      }
    });
    return new Result(merge(answers), failures);
  }

  private static Optional<Answer> merge(List<Answer> answers) {
    List<Answer> remaining = new ArrayList<>(answers);
    remaining.sort(
        Comparator.comparingLong(Answer::views)
            .thenComparing(answer -> answer.refusal.isEmpty())
            .thenComparingInt(answer -> answer.status.getHealth().getSeverityValue())
            .reversed());
    Map<Answer, List<String>> clusters = new LinkedHashMap<>();
    while (!remaining.isEmpty()) {
      Answer best = remaining.getFirst();
      List<Answer> same = remaining.stream().filter(one -> !one.isForeignTo(best)).toList();
      clusters.put(best, same.stream().map(Answer::url).toList());
      remaining.removeAll(same);
    }
    return clusters.keySet().stream()
        .min(
            Comparator.comparing((Answer answer) -> EndpointRules.isDisplaced(answer.status))
                .thenComparing(answer -> answer.status.getLeader() == 0))
        .map(main ->
            main.beside(
                clusters.entrySet().stream()
                    .filter(other -> !other.getKey().equals(main))
                    .map(other ->
                        new EndpointRules.OtherCluster(other.getValue(), other.getKey().status))
                    .toList()));
  }

  /**
   * Refreshes the status. Asks only the member that answered last as long as it reaches a majority, so that a frozen endpoint
   * doesn't delay each update.
   */
  Result askAgain(Answer previous) throws InterruptedException {
    try {
      Answer answer = ask(previous.url, previous.member);
      boolean isEnough =
          members.size() == 1 || 2 * answer.views() > answer.status.getMembersCount();
      return isEnough && !EndpointRules.spansClusters(previous.status)
          ? new Result(Optional.of(answer), List.of())
          : ask();
    } catch (StatusRuntimeException e) {
      return members.size() == 1
          ? new Result(Optional.empty(), List.of(EndpointFailure.of(previous.url, e.getStatus())))
          : ask();
    }
  }

  private Answer ask(String url, StoreClient member) throws InterruptedException {
    // Connecting has its own time limit, because a new JVM's first TLS handshake can take seconds.
    Status failure = member.connect(client.timeout()).get(url);
    if (failure != null) {
      throw failure.asRuntimeException();
    }
    ClusterStatusRequest request = ClusterStatusRequest.getDefaultInstance();
    try {
      return new Answer(
          url, member, checked(member.admin().clusterStatus(request)), Optional.empty());
    } catch (StatusRuntimeException refused) {
      // Fall back to the public status, which needs no login. A login needs a quorum, and a member
      // that is starting can't check permissions.
      try (StoreClient anonymous = client.anonymousAt(url)) {
        return new Answer(
            url,
            member,
            checked(anonymous.admin().publicStatus(request)),
            Optional.of(refused.getStatus()));
      }
    }
  }

  private static ClusterStatusResponse checked(ClusterStatusResponse status) {
    if (!status.hasHealth()) { // An empty report would read as OK.
      throw Status.UNKNOWN
          .withDescription("its status contains no health report")
          .asRuntimeException();
    }
    return status;
  }

  @Override
  public void close() {
    threads.shutdownNow();
    members.values().forEach(StoreClient::close);
  }
}
