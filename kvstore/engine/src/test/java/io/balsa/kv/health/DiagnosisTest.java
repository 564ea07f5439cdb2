package io.balsa.kv.health;

import static io.balsa.kv.proto.admin.PeerObservation.Failure.REFUSED;
import static io.balsa.kv.proto.admin.PeerObservation.Failure.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.Link;
import io.balsa.kv.proto.admin.PeerObservation.Failure;
import io.balsa.kv.proto.admin.Severity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the health report for each fault. Each expected text has the number of tolerated failures, and then the findings with
 * their members. An exclamation mark means critical.
 */
final class DiagnosisTest {
  private static HealthReport report(Consumer<Scene> fault) {
    Scene scene = new Scene();
    fault.accept(scene);
    return Diagnosis.of(scene.status.build());
  }

  private static void row(String expected, Consumer<Scene> fault) {
    HealthReport report = report(fault);
    StringBuilder text =
        new StringBuilder(report.hasToleratedFailures() ? "" + report.getToleratedFailures() : "?");
    for (Finding finding : report.getFindingsList()) {
      text.append(" ")
          .append(finding.getCause())
          .append(finding.getSeverity() == Severity.CRITICAL ? "!" : "");
      finding.getMembersList().forEach(member -> text.append(" ").append(member));
    }
    assertThat(text.toString()).isEqualTo(expected);
  }

  @Test
  void loadAndBriefEventsAreNoFindings() {
    row("1", s -> {});
    row("1", s -> s.flushes(1, 400, 20).flushes(2, 1, 900));
    row("1", s -> s.heavyClient(0, 500).member(2).setBehind(30_000));
    row("1", s -> s.heavyClient(50, 20));
    row("1", s -> s.certificate(1, -2, 1));
    row("?", s -> s.leaderless(300));
    row("0", s -> s.cut(3, REFUSED).details(3).setUptimeMs(900));
  }

  @Test
  void connectionsOfOthersExplainMissingView() {
    row("0 member-down n3", s -> s.gone(3, REFUSED));
    row("? member-down n1", s -> s.gone(1, REFUSED));
    row("0 member-unreachable n3", s -> s.gone(3, TIMEOUT));
    row("0 member-unreachable n3", s -> s.gone(3, Failure.NONE));
    row("0 member-hung n3", s -> s.gone(3, Failure.SILENT));
    row("0 member-hung n3", s -> s.silent(3));
    row("0 member-hung n3", s -> s.gone(3, Failure.NONE).linksTo(3, link -> link.setError("lost")));
    row("0 peer-port-closed n3", s -> s.silent(3).cut(3, TIMEOUT));
    row("0 peer-tls n3", s -> s.gone(3, Failure.TLS));
    row("0 peer-rejected n3", s -> s.gone(3, Failure.REJECTED));
    row("0 peer-unresolved n3", s -> s.gone(3, Failure.UNRESOLVED));
    row("0 member-not-started 3", s -> s.gone(3, REFUSED).member(3).getMemberBuilder().clearName());
    row("? member-down n2 n3 quorum-lost! n2 n3", s -> s.gone(2, REFUSED).gone(3, REFUSED));
  }

  @Test
  void lostMachineIsReplacedOnlyWithAMajority() {
    for (Failure failure : List.of(REFUSED, TIMEOUT)) {
      assertThat(report(s -> s.gone(3, failure)).getFindings(0).getRemedy())
          .containsSubsequence("majority", "member remove", "member join");
    }
  }

  @Test
  void cutOffMemberAnnouncesNoElection() {
    row("0 peer-port-closed n3", s -> s.cut(3, TIMEOUT).details(3).setLeaderlessMs(9_000));
    Consumer<Scene> isolation = s -> s.leaderless(9_000).gone(1, TIMEOUT).gone(2, TIMEOUT);
    row("? member-isolated! n3", isolation);
    assertThat(report(isolation).getSummary()).startsWith("the leader is unknown");
    assertThat(report(isolation).getLinks(0).getState()).isEqualTo(Link.State.UNKNOWN);
  }

  @Test
  void faultyLinksNameTheirCommonEnd() {
    row("0 link-down n2 n3", s -> s.link(2, 3).setOutbound(false).setFailure(TIMEOUT));
    row("1 link-slow n3", s -> s.linksTo(3, link -> link.setRoundTripMs(200)));
    row("1 link-lossy n3", s -> s.linksTo(3, link -> link.setRetransmitted(0.1f)));
    row("1 clock-skew n2", s -> s.linksTo(2, link -> link.setClockOffsetMs(-5_000)));
  }

  @Test
  void stalledMajorityIsCritical() {
    row("0 disk-slow n2", s -> s.flushes(2, 30, 250).details(2).setStalledMs(60_000));
    row(
        "? member-lags! n2 n3",
        s -> {
          s.details(2).setStalledMs(60_000);
          s.details(3).setStalledMs(60_000);
        });
  }

  @Test
  void storageIsCriticalWhenWritesFail() {
    row("1 disk-slow n2", s -> s.flushes(2, 30, 250));
    row("0 disk-slow n2", s -> s.observed(2).setPendingFlushMs(9_000));
    row("1 disk-almost-full n2", s -> s.headroom(2, 300 << 20));
    row("0 disk-full n2", s -> s.headroom(2, -1).observed(2).setPendingFlushMs(9_000));
    row("? disk-full! n2 n3", s -> s.headroom(2, -1).headroom(3, -1));
    row("1 quota-almost-reached", s -> s.details(1).setDbSizeInUse(2 * Scene.GIB - 1));
    row("? quota-exceeded!", s -> s.status.addAlarmsBuilder().setAlarm(AlarmType.NOSPACE));
    row("? data-differs!", s -> s.status.addAlarmsBuilder().setAlarm(AlarmType.CORRUPT));
  }

  @Test
  void causesPrecedeOrReplaceSymptoms() {
    row("1 cpu-throttled n2", s -> s.flushes(2, 30, 250).process(2).setCpuThrottled(0.9f));
    row("? disk-slow n2 no-leader!", s -> s.flushes(2, 2, 4_000).leaderless(9_000));
    row(
        "0 certificate-expired! n1 peer-tls n3",
        s -> s.certificate(1, -9, -1).gone(3, Failure.TLS));
    row("0 member-starting n2", s -> s.details(2).setIsStarting(true).setProblem("not ready"));
    row("0 member-lags n2", s -> s.member(2).setBehind(30_000));
  }

  @Test
  void outagePrecedesWarningsThatCannotExplainIt() {
    row("? no-leader! disk-almost-full n2", s -> s.headroom(2, 300 << 20).leaderless(9_000));
  }

  @Test
  void volumeOfBothLogAndStateIsListedOnce() {
    HealthReport report =
        report(s ->
            s.headroom(2, 1)
                .observed(2)
                .addVolumes(s.observed(2).getVolumes(0).toBuilder().setPath("/log")));
    assertThat(report.getFindings(0).getDetail()).containsOnlyOnce("free");
  }

  @Test
  void diskStaysSlowBetweenTwoHungFlushes() {
    row(
        "1 disk-slow n2",
        s -> s.flushes(2, 90, 3).details(2).getLogFlushesBuilder().setMaxMs(4_000));
  }

  @Test
  void differentDiskFaultsAddUpToOutage() {
    row(
        "? disk-full! n2 disk-slow! n3",
        s -> s.headroom(2, -1).observed(3).setPendingFlushMs(9_000));
    row("? disk-full! n2 member-lags n3", s -> s.headroom(2, -1).details(3).setStalledMs(60_000));
  }

  @Test
  void mainClientIsNotBlamedForDelaysOfOtherFaults() {
    row("1 disk-slow n1", s -> s.heavyClient(50, 500).flushes(1, 40, 250));
    row("1 disk-slow n2 n3", s -> s.heavyClient(50, 500).flushes(2, 40, 250).flushes(3, 40, 250));
    // The calls of n1 don't wait for one slow follower.
    row("1 client-flood disk-slow n2", s -> s.heavyClient(50, 500).flushes(2, 40, 250));
    row("1 cpu-throttled n2", s -> s.heavyClient(50, 500).process(2).setCpuThrottled(0.9f));
    row("1 client-flood disk-slow n2", s -> s.heavyClient(50, 5_000).flushes(2, 160, 60));
  }

  @Test
  void probesExplainWhyStarvedMemberSendsNoView() {
    row(
        "0 cpu-throttled n3 member-hung n3",
        s ->
            s.silent(3).link(1, 3).getProcessBuilder().setCpuThrottled(0.9f).setFollowsCrash(true));
  }

  @Test
  void repairIsShownForAnHour() {
    row("1 member-repaired n2", s -> s.process(2).setRepairedUnixMs(Scene.NOW - 60_000));
    row("1", s -> s.process(2).setRepairedUnixMs(Scene.NOW - Scene.DAY));
  }

  @Test
  void heavyClientIsFindingIfItHarms() {
    row("1 client-flood", s -> s.heavyClient(50, 500));
    row("1 client-flood", s -> s.heavyClient(0, 1).details(1).setDbSizeQuota(50 << 20));
    row(
        "1 prefix-quota",
        s -> s.status.getLoadBuilder().addQuotasBuilder().setQuotaBytes(100).setUsedBytes(95));
    row(
        "1 clients-rejected n1",
        s ->
            s.details(1)
                .getLoadBuilder()
                .addRejectionsBuilder()
                .setReason("default_rate_limit")
                .setPerSecond(9));
    row(
        "1",
        s ->
            s.details(1)
                .getLoadBuilder()
                .addRejectionsBuilder()
                .setReason("rate_limit")
                .setPerSecond(9));
  }

  @Test
  void risksAreWarnings() {
    row("1 certificate-expiring n1", s -> s.certificate(1, -90, 3));
    row("1 certificate-unusable n1", s -> s.observed(1).addCertificatesBuilder().setError("empty"));
    row("1 heap-almost-full n1", s -> s.process(1).setHeapMaxBytes(100).setHeapLiveBytes(90));
    row("1 few-file-descriptors n1", s -> s.process(1).setOpenFilesMax(100).setOpenFiles(60));
    row(
        "1 member-restarted n1",
        s ->
            s.details(1)
                .setUptimeMs(9)
                .getObservationsBuilder()
                .getProcessBuilder()
                .setFollowsCrash(true));
    row("1 settings-differ n2", s -> s.observed(2).putSettings("--flag", "2"));
    row("1 versions-differ n2", s -> s.details(2).setVersion("next").setSupportedVersion(1));
    row(
        "1 upgrade-unfinalized",
        s -> Stream.of(1, 2, 3).forEach(id -> s.details(id).setSupportedVersion(1)));
    row(
        "1 backup-failing n1",
        s -> s.details(1).getBackupBuilder().setError("denied").setLagMs(90_000));
    row("1 backup-lags n1", s -> s.details(1).getBackupBuilder().setLagMs(90_000));
    row("1 leases-held", s -> s.details(1).setHeldLeases(2));
    row("1 standby-lags", s -> s.details(1).setStandbyLagMs(Scene.DAY));
    row(
        "1 leader-unstable",
        s ->
            Stream.of(1, 2, 3, 4, 5, 6)
                .forEach(age -> s.details(1).addElectionsBuilder().setUnixMs(Scene.NOW - age)));
  }

  @Test
  void guideHasOneHeadingForEachCauseInOrder() throws IOException {
    assertThat(Files.readAllLines(Path.of("../../docs/store/troubleshooting.md")))
        .filteredOn(line -> line.startsWith("### "))
        .containsExactlyElementsOf(
            Stream.of(Cause.values()).map(cause -> "### " + cause.label()).toList());
  }
}
