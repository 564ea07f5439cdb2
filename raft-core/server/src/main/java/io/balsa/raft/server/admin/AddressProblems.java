package io.balsa.raft.server.admin;

import io.balsa.raft.server.admin.ClusterView.Copy;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Compares the endpoints at which the hosts run with their seeds and with the metadata. */
record AddressProblems(ClusterView view) {
  /** Describes each host whose actual endpoint differs from the seeds or the metadata. */
  List<Problem> list() {
    Metadata metadata = view.metadata();
    SortedSet<String> hosts = new TreeSet<>(metadata.hosts().keySet());
    List<String> current = view.ready(Metadata.GROUP).stream().map(Copy::host).toList();
    if (current.isEmpty()) {
      view.membership(Metadata.GROUP).members().forEach(member -> hosts.add(member.value()));
    }
    List<Problem> problems = new ArrayList<>();
    for (HostReport report : view.reports().values()) {
      if (hosts.contains(report.getName())) {
        problemOf(report, current.contains(report.getName()), hosts)
            .ifPresent(problem -> problems.add(problem.withHost(report.getName())));
      }
    }
    return problems;
  }

  private Optional<Problem> problemOf(HostReport report, boolean isCurrent, Set<String> hosts) {
    List<String> lacking =
        hosts.stream()
            .filter(other -> lacksSeed(report, other))
            .map(other -> other + "=" + endpointOf(other).orElse("HOST:PORT"))
            .toList();
    if (!lacking.isEmpty() && (report.getConfined() || !isCurrent)) {
      // Names the endpoint, because the directory may run elsewhere than the operator believes.
      return Optional.of(
          Problem.of(Cause.SEEDS_INCOMPLETE)
              .withEndpoints(endpointOf(report.getName()).stream().toList())
              .withDetail(lacking.toString()));
    } else if (report.getConfined() && report.getMetadata().getVersion() > 0) {
      return Optional.of(Problem.of(Cause.MOVE_UNRECORDED));
    }
    // Compares the host's endpoint with the other hosts' copies of the metadata, because a host
    // that the cluster can't reach may have no copy.
    return endpointOf(report.getName())
        .flatMap(own ->
            view.ready(Metadata.GROUP).stream()
                .map(Copy::source)
                .filter(source -> !source.getConfined())
                .map(source ->
                    Metadata.of(source.getMetadata()).host(report.getName()).getEndpoint())
                .findFirst()
                .filter(recorded -> !own.equals(recorded))
                .map(recorded ->
                    Problem.of(Cause.ENDPOINT_DIFFERS).withEndpoint(own).withDetail(recorded)));
  }

  private boolean lacksSeed(HostReport report, String other) {
    String seed = report.getSeedsMap().get(other);
    return seed == null ? report.getConfined() : !seed.equals(endpointOf(other).orElse(seed));
  }

  private Optional<String> endpointOf(String host) {
    return Optional.ofNullable(view.reports().get(host))
        .map(report -> report.getSeedsMap().get(host));
  }
}
