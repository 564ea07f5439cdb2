package io.balsa.kv.ctl.doctor;

import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.health.Words;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.admin.Activity;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.ElectionResult;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.Link;
import io.balsa.kv.proto.admin.LoadSource;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberStatus;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The state of a cluster as text, for {@code balsactl top}. Stateless. */
final class StatusScreen {
  private static final int ELECTIONS = 3;
  private static final int FINDINGS = 5;
  private static final int SOURCES = 5;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);
  private static final List<String> COLUMNS =
      List.of(
          "MEMBER",
          "ROLE",
          "PRIO",
          "LAG",
          "REVISION",
          "SIZE",
          "QUOTA",
          "READS/S",
          "TIME",
          "WRITES/S",
          "TIME",
          "FSYNC",
          "WATCHES",
          "UP");

  private StatusScreen() {}

  static String of(ClusterStatusResponse status, long nowMillis, ZoneId zone) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    out.print(time(nowMillis, zone) + "  ");
    health(out, status.getHealth());
    if (status.getMembersList().stream().noneMatch(MemberStatus::hasDetails)) {
      return text.toString();
    }
    List<List<String>> rows = new ArrayList<>();
    rows.add(COLUMNS);
    status.getMembersList().forEach(member -> rows.add(row(member, nowMillis)));
    Output.columns(out, rows);
    for (MemberStatus member : status.getMembersList()) {
      if (member.getDetails().getPinned()) {
        out.println(
            name(member)
                + " is pinned: it was made leader by hand, so priorities and distances don't apply.");
      }
    }
    links(out, status);
    sources(out, "CLIENT", status.getLoad().getClientsList());
    sources(out, "PREFIX", status.getLoad().getPrefixesList());
    out.println();
    status.getMembersList().stream()
        .filter(member -> member.hasDetails() && member.getMember().getID() == status.getLeader())
        .forEach(leader -> out.println("Leases: " + leader.getDetails().getLeases()));
    for (ElectionResult election :
        status.getElectionsList().subList(0, Math.min(ELECTIONS, status.getElectionsCount()))) {
      out.print(
          "%s  %s was elected in term %d%n"
              .formatted(
                  time(election.getUnixMs(), zone),
                  name(status, election.getLeader()),
                  election.getTerm()));
    }
    out.flush();
    return text.toString();
  }

  private static void health(PrintWriter out, HealthReport report) {
    out.println(ReportText.headline(report));
    if (report.getFindingsCount() > 0) {
      out.println();
      report.getFindingsList().stream()
          .limit(FINDINGS)
          .map(ReportText::title)
          .forEach(out::println);
      int more = report.getFindingsCount() - FINDINGS;
      out.println(
          "Run 'balsactl doctor' for "
              + (more > 0 ? more + " more, and " : "")
              + "the next steps.");
    }
    report.getUnknownList().forEach(unknown -> out.println("Unknown: " + UserText.line(unknown)));
    report.getRestriction().lines().forEach(out::println);
    out.println();
  }

  private static void links(PrintWriter out, ClusterStatusResponse status) {
    List<MemberStatus> members = status.getMembersList();
    if (members.size() < 2) {
      return;
    }
    List<List<String>> rows = new ArrayList<>();
    rows.add(
        Stream.concat(Stream.of("LINKS"), members.stream().map(to -> "to " + name(to))).toList());
    for (MemberStatus from : members) {
      Stream<String> cells =
          members.stream().map(to -> from.equals(to) ? "-" : link(status.getHealth(), from, to));
      rows.add(Stream.concat(Stream.of("from " + name(from)), cells).toList());
    }
    out.println();
    Output.columns(out, rows);
  }

  private static String link(HealthReport report, MemberStatus from, MemberStatus to) {
    Link link =
        report.getLinksList().stream()
            .filter(one ->
                one.getFrom() == from.getMember().getID() && one.getTo() == to.getMember().getID())
            .findFirst()
            .orElse(Link.getDefaultInstance());
    String roundTrip = link.hasRoundTripMs() ? " " + millis(link.getRoundTripMs()) : "";
    return switch (link.getState()) {
      case UP -> "up" + roundTrip;
      case SLOW -> "SLOW" + roundTrip;
      case DOWN -> "DOWN";
      case UNKNOWN, UNRECOGNIZED -> "unknown";
    };
  }

  private static void sources(PrintWriter out, String title, List<LoadSource> sources) {
    if (sources.isEmpty()) {
      return;
    }
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of(title, "READS/S", "WRITES/S", "READ", "WRITTEN", "REJECTED/S"));
    for (LoadSource source : sources.subList(0, Math.min(SOURCES, sources.size()))) {
      rows.add(
          List.of(
              source.getName(),
              perSecond(source.getReadsPerSecond()),
              perSecond(source.getWritesPerSecond()),
              Words.size((long) source.getReadBytesPerSecond()) + "/s",
              Words.size((long) source.getWrittenBytesPerSecond()) + "/s",
              perSecond(source.getRejectionsPerSecond())));
    }
    out.println();
    Output.columns(out, rows);
  }

  private static String perSecond(float rate) {
    return String.format(Locale.ROOT, rate > 0 && rate < 1 ? "%.1f" : "%.0f", rate);
  }

  private static List<String> row(MemberStatus member, long nowMillis) {
    if (!member.hasDetails()) {
      return List.of(name(member), "unknown", "-", lag(member));
    }
    MemberDetails details = member.getDetails();
    String role =
        member.getPendingVoter() ? "pending" : details.getRole().name().toLowerCase(Locale.ROOT);
    return List.of(
        name(member),
        member.getMember().getIsLearner() ? "learner" : role,
        String.valueOf(details.getPriority()),
        lag(member),
        Long.toString(details.getRevision()),
        Words.size(details.getDbSize()),
        details.getDbSizeQuota() <= 0 ? "none" : Words.size(details.getDbSizeQuota()),
        rate(details.getReads()),
        millis(details.getReads()),
        rate(details.getWrites()),
        millis(details.getWrites()),
        millis(details.getLogFlushes()),
        Long.toString(details.getWatches()),
        uptime(Duration.ofMillis(nowMillis - details.getStartedUnixMs())));
  }

  private static String lag(MemberStatus member) {
    return member.hasBehind() ? Long.toString(member.getBehind()) : "-";
  }

  private static String rate(Activity activity) {
    int count = activity.getPerSecondCount();
    return count == 0 ? "-" : perSecond(activity.getPerSecond(count - 1));
  }

  private static String millis(Activity activity) {
    return activity.getP99Ms() == 0 ? "-" : millis(activity.getP99Ms());
  }

  private static String millis(float millis) {
    return String.format(Locale.ROOT, millis < 10 ? "%.1f ms" : "%.0f ms", millis);
  }

  private static String uptime(Duration up) {
    if (up.toDays() > 0) {
      return up.toDays() + "d " + up.toHoursPart() + "h";
    }
    return up.toHours() > 0
        ? up.toHours() + "h " + up.toMinutesPart() + "m"
        : up.toMinutes() + "m " + up.toSecondsPart() + "s";
  }

  private static String time(long unixMillis, ZoneId zone) {
    return TIME.format(Instant.ofEpochMilli(unixMillis).atZone(zone));
  }

  private static String name(ClusterStatusResponse status, long id) {
    return status.getMembersList().stream()
        .filter(member -> member.getMember().getID() == id)
        .map(StatusScreen::name)
        .findFirst()
        .orElse(Long.toHexString(id));
  }

  private static String name(MemberStatus member) {
    return UserText.line(MemberId.nameOf(member.getMember()));
  }
}
