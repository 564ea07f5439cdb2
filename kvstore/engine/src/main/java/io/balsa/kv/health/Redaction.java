package io.balsa.kv.health;

import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.LoadSource;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.proto.admin.Observations;
import io.balsa.kv.proto.admin.PeerObservation;
import io.balsa.kv.proto.admin.PrefixUsage;
import io.balsa.kv.proto.admin.RecentRejections;
import io.balsa.kv.proto.admin.VolumeObservation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Adds the health report to the collected views, and removes what the caller may not see. Pure and thread-safe. */
public final class Redaction {
  private static final String HIDDEN = "only root may see the reason.";
  private static final String NO_ANSWER = "the member doesn't answer";

  private Redaction() {}

  public static ClusterStatusResponse.Builder forRoot(ClusterStatusResponse views) {
    return views.toBuilder().setHealth(Diagnosis.of(views));
  }

  /**
   * Returns the redacted status with its health report. Redacts the status before the rules see it, so that no finding can quote
   * a secret.
   */
  public static ClusterStatusResponse.Builder forUser(ClusterStatusResponse views) {
    ClusterStatusResponse.Builder status = views.toBuilder();
    List<LoadReport.Builder> loads = new ArrayList<>(List.of(status.getLoadBuilder()));
    Map<String, List<String>> settings = new TreeMap<>();
    for (MemberStatus.Builder member : status.getMembersBuilderList()) {
      if (member.hasDetails()) {
        MemberDetails.Builder details = member.getDetailsBuilder();
        loads.add(details.getLoadBuilder());
        if (details.hasBackup()) {
          details.getBackupBuilder().clearUrl().setError(hide(details.getBackup().getError()));
        }
        if (details.hasObservations()) {
          redact(details.getObservationsBuilder(), settings);
        }
      } else {
        member.setError(NO_ANSWER);
      }
    }
    loads.forEach(Redaction::removeNames);
    status.setHealth(
        Diagnosis.of(status.build()).toBuilder()
            .setRestriction(
                "Clients, prefixes, paths, the values of flags and the texts of errors are hidden. They need the root role, and a member that knows the latest users and roles."));
    loads.forEach(LoadReport.Builder::clearClients);
    return status;
  }

  /** Returns what {@code /metrics} also reveals. Copies the permitted fields, so that a new field stays hidden. */
  public static ClusterStatusResponse.Builder forPublic(ClusterStatusResponse views) {
    HealthReport full = Diagnosis.of(views);
    ClusterStatusResponse.Builder status =
        ClusterStatusResponse.newBuilder().setLeader(views.getLeader());
    for (MemberStatus view : views.getMembersList()) {
      Member member = view.getMember();
      status
          .addMembersBuilder()
          .setError(view.hasDetails() ? "" : NO_ANSWER)
          .setPendingVoter(view.getPendingVoter())
          .getMemberBuilder()
          .setID(member.getID())
          .setName(member.getName())
          .setIsLearner(member.getIsLearner());
    }
    HealthReport.Builder health =
        status
            .getHealthBuilder()
            .setSeverity(full.getSeverity())
            .setSummary(full.getSummary())
            .addAllUnknown(full.getUnknownList())
            .setRestriction(
                "Your permissions weren't checked, so this report has only causes and general remedies. For details, read the members' logs, or ask a member that is ready, as a user if authentication is enabled.");
    if (full.hasToleratedFailures()) {
      health.setToleratedFailures(full.getToleratedFailures());
    }
    for (Finding finding : full.getFindingsList()) {
      health.addFindings(
          Cause.of(finding).finding(finding.getSeverity(), finding.getMembersList()));
    }
    return status;
  }

  /** @param settings the values of each flag so far. A value is replaced by its number, which keeps differences visible */
  private static void redact(Observations.Builder observed, Map<String, List<String>> settings) {
    observed.getPeersBuilderList().forEach(Redaction::hideError);
    observed.getVolumesBuilderList().forEach(VolumeObservation.Builder::clearPath);
    observed
        .getCertificatesBuilderList()
        .forEach(certificate -> certificate.clearSubject().setError(hide(certificate.getError())));
    for (var setting : new TreeMap<>(observed.getSettingsMap()).entrySet()) {
      List<String> values = settings.computeIfAbsent(setting.getKey(), flag -> new ArrayList<>());
      if (!values.contains(setting.getValue())) {
        values.add(setting.getValue());
      }
      observed.putSettings(
          setting.getKey(), "hidden value " + (values.indexOf(setting.getValue()) + 1));
    }
  }

  /** Removes the text of a link's error. A lost connection has no kind of failure, so it keeps a placeholder for the rules. */
  private static void hideError(PeerObservation.Builder link) {
    link.setError(link.getFailure() == PeerObservation.Failure.NONE ? hide(link.getError()) : "");
  }

  private static void removeNames(LoadReport.Builder load) {
    load.clearPrefixes();
    load.getClientsBuilderList().forEach(LoadSource.Builder::clearName);
    load.getRejectionsBuilderList().forEach(RecentRejections.Builder::clearClient);
    load.getQuotasBuilderList().forEach(PrefixUsage.Builder::clearPrefix);
  }

  private static String hide(String error) {
    return error.isEmpty() ? "" : HIDDEN;
  }
}
