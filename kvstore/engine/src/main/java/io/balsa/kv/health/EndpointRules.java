package io.balsa.kv.health;

import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.Severity;
import java.util.List;

/** Judges what only a client can observe: the endpoints that don't answer it. Pure and thread-safe. */
public final class EndpointRules {
  /** An endpoint that has returned no report. */
  public interface Failure {
    String url();

    String reason();

    String remedy();
  }

  private EndpointRules() {}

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
    // Append the finding instead of sorting it in, because a member of another release may report
    // causes whose rank is unknown here.
    HealthReport.Builder report = status.getHealth().toBuilder().addAllFindings(findings.ranked());
    if (findings.has(cause) && report.getSeverity() == Severity.OK) {
      report.setSeverity(Severity.WARNING);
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
