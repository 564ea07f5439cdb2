package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.problem.RefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The administrative calls to one cluster that may have an effect: all except the refused ones. Checks that they explain its status. */
final class Requests {
  private record Request(String description, long madeAt) {}

  private final Site site;
  private final List<Request> requests = new ArrayList<>();

  Requests(Site site) {
    this.site = site;
  }

  void inherit(Requests original) {
    requests.addAll(original.requests);
  }

  /** Makes a call, which counts from now on, and until it is refused. */
  void make(String description, Runnable call) {
    Request request = new Request(description, site.fleet.world.now());
    requests.add(request);
    try {
      call.run();
    } catch (RefusedException e) {
      site.fleet.world.reached("CALL_REFUSED");
      requests.remove(request);
      throw e;
    }
  }

  /** Returns the times of the calls whose description begins with these words. */
  Stream<Long> times(String words) {
    return requests.stream()
        .filter(request -> (request.description() + " ").startsWith(words + " "))
        .map(Request::madeAt);
  }

  boolean has(String words) {
    return times(words).findAny().isPresent();
  }

  /** Checks that each difference from the cluster's installation was asked for. {@link GroupCalls} checks which groups exist. */
  void check(ClusterStatus status) {
    if (status.replicas() != site.replicas) {
      require("replicas " + status.replicas(), status);
    }
    for (ClusterStatus.Group group : status.groups()) {
      group.pinnedLeader().ifPresent(host -> require("pin " + host + " " + group.name(), status));
      if (group.versions().finalized() > 1) {
        require("finalize", status);
      }
    }
    for (Host host : site.hosts) {
      var listed = status.hosts().stream().filter(it -> it.name().equals(host.name)).findAny();
      if (listed.filter(ClusterStatus.Host::isDrained).isPresent()) {
        require("drain " + host.name, status);
      }
      if (site.wanted.isEmpty() && !has("replace") && !has("recover")) {
        if (listed.isPresent() != site.first.contains(host)) {
          require((listed.isPresent() ? "add " : "remove ") + host.name, status);
        }
      }
    }
  }

  private void require(String words, ClusterStatus status) {
    site.fleet.check(
        has(words),
        "RefusalHasNoEffect",
        () -> "each call '" + words + "' was refused, but " + site + " has changed:\n" + status);
  }
}
