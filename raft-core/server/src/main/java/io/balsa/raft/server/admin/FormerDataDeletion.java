package io.balsa.raft.server.admin;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import java.util.List;

/** One call of {@code RaftAdmin.deleteFormerData}. Not thread-safe. */
public final class FormerDataDeletion {
  private final AdminCall call;
  private final String host;
  private final String name;
  private boolean wasListed;

  public FormerDataDeletion(AdminCall call, String host, String name) {
    this.call = call;
    this.host = host;
    this.name = name;
  }

  /** Returns {@code NO_OBSTACLE} once the copy is gone, and otherwise what the deletion waits for. */
  public List<Problem> advance() {
    ClusterView view = call.observe(true);
    HostReport report = view.reports().get(host);
    if (report == null && view.metadata().isBlank()) {
      return List.of(view.explain(Cause.METADATA_UNAVAILABLE));
    } else if (report == null && view.metadata().hosts().containsKey(host)) {
      return List.of(view.silenceOf(view.metadata().host(host)));
    } else if (report == null) {
      throw new RefusedException(Problem.of(Cause.NO_SUCH_HOST).withHost(host));
    } else if (report.getFormerList().stream().anyMatch(copy -> copy.getName().equals(name))) {
      wasListed = true;
      var copy =
          AdminRequest.Replica.newBuilder()
              .setHost(host)
              .setReportedNanos(report.getNanos())
              .setFormerData(name);
      return call.send(view, host, AdminRequest.newBuilder().setDeleteFormerData(copy));
    } else if (wasListed) {
      return NO_OBSTACLE;
    }
    throw new RefusedException(
        Problem.of(Cause.NO_SUCH_FORMER_DATA).withHost(host).withDetail(name));
  }
}
