package io.balsa.kv.ctl.doctor;

import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import java.util.List;

/** A health report as text. Lines aren't wrapped, so that the commands in them can be copied. Stateless. */
final class ReportText {
  private static final String INDENT = "   ";

  private ReportText() {}

  static String of(HealthReport report) {
    StringBuilder text = new StringBuilder(headline(report) + "\n");
    for (int i = 0; i < report.getFindingsCount(); i++) {
      Finding finding = report.getFindings(i);
      text.append("\n" + (i + 1) + ". " + title(finding) + "\n");
      text.append(indented("", finding.getDetail()))
          .append(indented("Next: ", finding.getRemedy()));
    }
    if (report.getUnknownCount() > 0) {
      text.append("\nUnknown:\n");
      report.getUnknownList().forEach(unknown -> text.append(indented("", unknown)));
    }
    if (!report.getRestriction().isEmpty()) {
      text.append("\n" + report.getRestriction() + "\n");
    }
    return text.toString();
  }

  static String headline(HealthReport report) {
    return report.getSeverity() + ": " + UserText.line(report.getSummary());
  }

  static String title(Finding finding) {
    return "%s: %s [%s]"
        .formatted(finding.getSeverity(), UserText.line(finding.getSummary()), finding.getCause());
  }

  static String noReport(List<EndpointFailure> failures) {
    StringBuilder text = new StringBuilder("UNKNOWN: there is no report\n");
    failures.forEach(
        failure -> text.append("\n" + failure + "\n" + indented("Next: ", failure.remedy())));
    return text.toString();
  }

  private static String indented(String label, String text) {
    return text.isEmpty() ? "" : INDENT + label + UserText.line(text) + "\n";
  }
}
