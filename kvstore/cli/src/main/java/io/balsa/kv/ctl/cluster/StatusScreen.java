package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.admin.Activity;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.ElectionResult;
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

/** The state of a cluster as text, for {@code balsactl top}. Stateless. */
public final class StatusScreen {
  private static final int ELECTIONS = 3;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);
  private static final List<String> COLUMNS =
      List.of(
          "MEMBER",
          "ROLE",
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
    out.print(summary(status, nowMillis, zone) + "\n\n");
    List<List<String>> rows = new ArrayList<>();
    rows.add(COLUMNS);
    status.getMembersList().forEach(member -> rows.add(row(member, nowMillis)));
    Output.columns(out, rows);
    for (MemberStatus member : status.getMembersList()) {
      if (member.getPendingVoter()) {
        out.print("\n" + pendingNote(member) + "\n");
      }
      if (!member.getDetails().getProblem().isEmpty()) {
        out.print("\n" + name(member) + ": " + member.getDetails().getProblem() + "\n");
      }
      if (!member.getError().isEmpty()) {
        out.print("\n" + name(member) + " doesn't answer: " + member.getError() + "\n");
      }
    }
    for (AlarmMember alarm : status.getAlarmsList()) {
      out.print("\nALARM " + alarm.getAlarm() + " on " + name(status, alarm.getMemberID()) + "\n");
    }
    out.print("\n");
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

  public static String pendingNote(MemberStatus member) {
    return name(member) + " is a pending voter: it counts towards no quorum until it has caught up";
  }

  private static String summary(ClusterStatusResponse status, long nowMillis, ZoneId zone) {
    long answering = status.getMembersList().stream().filter(MemberStatus::hasDetails).count();
    return "%s  %d of %d members up, %s, %d leases"
        .formatted(
            time(nowMillis, zone),
            answering,
            status.getMembersCount(),
            status.getLeader() == 0 ? "NO LEADER" : "leader " + name(status, status.getLeader()),
            status.getMembersList().stream()
                .mapToLong(member -> member.getDetails().getLeases())
                .max()
                .orElse(0));
  }

  private static List<String> row(MemberStatus member, long nowMillis) {
    if (!member.hasDetails()) {
      return List.of(name(member), "down", lag(member));
    }
    MemberDetails details = member.getDetails();
    String role =
        member.getPendingVoter() ? "pending" : details.getRole().name().toLowerCase(Locale.ROOT);
    return List.of(
        name(member),
        member.getMember().getIsLearner() ? "learner" : role,
        lag(member),
        Long.toString(details.getRevision()),
        Output.bytes(details.getDbSize()),
        details.getDbSizeQuota() <= 0 ? "none" : Output.bytes(details.getDbSizeQuota()),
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
    return count == 0 ? "-" : Long.toString(Math.round(activity.getPerSecond(count - 1)));
  }

  private static String millis(Activity activity) {
    float millis = activity.getP99Ms();
    return millis == 0
        ? "-"
        : String.format(Locale.ROOT, millis < 10 ? "%.1f ms" : "%.0f ms", millis);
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

  static String name(MemberStatus member) {
    String name = member.getMember().getName();
    return name.isEmpty() ? Long.toHexString(member.getMember().getID()) : name;
  }
}
