package io.balsa.kv.health;

import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Derives a cluster's health report from its members' status, by running all rules. Pure and thread-safe. */
public final class Diagnosis {
  private Diagnosis() {}

  /**
   * Returns the health report for the members' status. The report quotes from the status, so {@linkplain Redaction redact} that
   * first.
   */
  public static HealthReport of(ClusterStatusResponse status) {
    Views views = Views.of(status);
    Findings findings = new Findings();
    // A rule omits the symptoms that the findings of earlier rules explain.
    new ProcessRules(views, findings).check();
    if (findings.has(Cause.EMPTY_CLUSTER)) {
      // The remedies of other findings would treat this cluster as the one to keep.
      return HealthReport.newBuilder()
          .setSeverity(Severity.CRITICAL)
          .setSummary("this cluster has stopped serving")
          .addFindings(findings.ranked().getFirst())
          .build();
    }
    new CertificateRules(views, findings).check();
    new ReachabilityRules(views, findings).check();
    new LinkRules(views, findings).check();
    new StorageRules(views, findings).check();
    QuorumRules quorum = new QuorumRules(views, findings);
    quorum.check();
    new LoadRules(views, findings).check();
    new BackupRules(views, findings).check();
    new ConfigurationRules(views, findings).check();

    List<Finding> ranked = findings.ranked();
    HealthReport.Builder report =
        HealthReport.newBuilder()
            .setSeverity(
                ranked.stream()
                    .map(Finding::getSeverity)
                    .max(Comparator.naturalOrder())
                    .orElse(Severity.OK))
            .setSummary(quorum.summary())
            .addAllFindings(ranked)
            .addAllUnknown(unknown(views));
    quorum.toleratedFailures().ifPresent(report::setToleratedFailures);
    views.links().forEach(link -> report.addLinks(link.toLink()));
    return report.build();
  }

  private static List<String> unknown(Views views) {
    List<String> unknown = new ArrayList<>();
    List<String> unobserved =
        views.where(member -> !member.details().hasObservations()).stream()
            .map(View::name)
            .toList();
    if (!unobserved.isEmpty()) {
      unknown.add("the disk, clock, certificates, settings and links of " + Words.list(unobserved));
    }
    for (View member : views.members()) {
      if (member.answers() && !member.details().hasBackup()) {
        unknown.add("the backup of " + member.name());
      }
    }
    views
        .linksWhere(
            link -> link.from().details().hasObservations() && !link.isUp() && !link.isDown())
        .forEach(
            link -> unknown.add("the link from " + link.from().name() + " to " + link.to().name()));
    if (views.leader().filter(View::answers).isEmpty()) {
      unknown.add("the lag of the members and of any backup, which only a leader knows");
    }
    return unknown;
  }
}
