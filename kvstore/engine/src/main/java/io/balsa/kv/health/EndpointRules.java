package io.balsa.kv.health;

import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.Severity;
import java.util.List;
import java.util.stream.Collectors;

/** Judges what only a client can observe: the endpoints that don't answer it, or belong to another cluster. Pure and thread-safe. */
public final class EndpointRules {
  /** An endpoint that has returned no report. */
  public interface Failure {
    String url();

    String reason();

    String remedy();
  }

  /** The status of another cluster, and the endpoints that belong to it. */
  public record OtherCluster(List<String> urls, ClusterStatusResponse status) {}

  private EndpointRules() {}

  /** Returns whether the status says that its cluster has stopped for an older one. */
  public static boolean isDisplaced(ClusterStatusResponse status) {
    return has(status, Cause.EMPTY_CLUSTER);
  }

  /** Returns whether {@link #addClusters} has added any to the status. */
  public static boolean spansClusters(ClusterStatusResponse status) {
    return has(status, Cause.OTHER_CLUSTER);
  }

  private static boolean has(ClusterStatusResponse status, Cause cause) {
    return status.getHealth().getFindingsList().stream()
        .anyMatch(finding -> finding.getCause().equals(cause.label()));
  }

  /**
   * Returns the status with a finding that reports on the other clusters. It is critical if one of them serves, because a client with
   * these endpoints then sees two stores.
   */
  public static ClusterStatusResponse addClusters(
      ClusterStatusResponse status, List<OtherCluster> others) {
    Findings findings = new Findings();
    for (OtherCluster other : others) {
      HealthReport report = other.status().getHealth();
      String detail =
          report.getFindingsList().stream()
              .map(finding -> " %s [%s].".formatted(finding.getSummary(), finding.getCause()))
              .collect(
                  Collectors.joining(
                      "",
                      "%s: cluster %x reports %s: %s."
                          .formatted(
                              String.join(", ", other.urls()),
                              other.status().getHeader().getClusterId(),
                              report.getSeverity(),
                              report.getSummary()),
                      ""));
      Findings.Evidence evidence = findings.add(Cause.OTHER_CLUSTER, List.of(), detail);
      if (isDisplaced(other.status())) {
        evidence.remedy(report.getFindings(0).getRemedy());
      } else {
        evidence.criticalIf(other.status().getLeader() != 0);
      }
    }
    return append(status, findings);
  }

  /** Returns the status with a further finding, unless its report already explains all failures. */
  public static ClusterStatusResponse amend(
      ClusterStatusResponse status, List<? extends Failure> failures) {
    Cause cause = Cause.ENDPOINT_UNREACHABLE;
    Findings findings = new Findings();
    for (Failure failure : failures) {
      if (!isOfAbsentMember(failure.url(), status)) {
        Findings.Evidence evidence =
            findings.add(cause, List.of(), failure.url() + ": " + failure.reason() + ".");
        evidence.remedy(failure.remedy());
        evidence.remedy(cause.finding(Severity.WARNING, List.of()).getRemedy());
      }
    }
    return append(status, findings);
  }

  /** Doesn't sort the findings in, because a member of another release may report causes whose rank is unknown here. */
  private static ClusterStatusResponse append(ClusterStatusResponse status, Findings findings) {
    HealthReport.Builder report = status.getHealth().toBuilder();
    for (Finding finding : findings.ranked()) {
      report
          .addFindings(finding)
          .setSeverityValue(Math.max(report.getSeverityValue(), finding.getSeverityValue()));
    }
    return status.toBuilder().setHealth(report).build();
  }

  /**
   * Returns whether the URL belongs to a member that hasn't reported its status. The report always has a finding about such a
   * member already.
   */
  private static boolean isOfAbsentMember(String url, ClusterStatusResponse status) {
    return status.getMembersList().stream()
        .filter(member -> !member.getError().isEmpty())
        .flatMap(member -> member.getMember().getClientURLsList().stream())
        .anyMatch(advertised -> advertised.equals(url) || advertised.endsWith("://" + url));
  }
}
