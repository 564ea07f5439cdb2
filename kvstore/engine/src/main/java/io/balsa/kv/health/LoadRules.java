package io.balsa.kv.health;

import io.balsa.kv.proto.admin.Activity;
import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.LoadSource;
import io.balsa.kv.proto.admin.PrefixUsage;
import io.balsa.kv.proto.admin.RecentRejections;
import io.balsa.kv.rpc.ClientRejections.Reason;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Judges the clients' load and the limits. A heavy client is a finding only if it does harm. */
record LoadRules(Views views, Findings findings) {
  private static final double FLOOD_SHARE_MIN = 0.8;
  private static final double FLOOD_CALLS_PER_SECOND_MIN = 200;
  private static final double FLOOD_BYTES_PER_SECOND_MIN = 1 << 20;
  private static final double MEDIAN_CALL_MILLIS_MAX = 100;
  private static final Duration TIME_TO_QUOTA_MIN = Duration.ofMinutes(2);
  private static final double PREFIX_QUOTA_MAX = 0.9;

  /** The lowest rate of calls or rejections that counts as evidence: five in the ten seconds of a load report. */
  private static final double PER_SECOND_MIN = 0.5;

  /** The client names that may appear in a suggested command. They must be harmless, because operators paste remedies into a shell. */
  private static final Pattern SHELL_WORD = Pattern.compile("[\\w:][\\w.:@-]*");

  void check() {
    LoadReport load = views.status().getLoad();
    load.getClientsList().forEach(client -> checkClient(client, load.getTotal()));
    for (PrefixUsage usage : load.getQuotasList()) {
      if (usage.getUsedBytes() > PREFIX_QUOTA_MAX * usage.getQuotaBytes()) {
        findings.add(
            Cause.PREFIX_QUOTA,
            List.of(),
            "%s uses %s of %s."
                .formatted(
                    usage.getPrefix().isEmpty() ? "A prefix" : usage.getPrefix(),
                    Words.size(usage.getUsedBytes()),
                    Words.size(usage.getQuotaBytes())));
      }
    }
    for (View member : views.answering()) {
      member
          .details()
          .getLoad()
          .getRejectionsList()
          .forEach(refused -> checkRejections(member, refused));
    }
  }

  private void checkClient(LoadSource client, LoadSource total) {
    boolean dominates =
        calls(client) >= Math.max(FLOOD_CALLS_PER_SECOND_MIN, FLOOD_SHARE_MIN * calls(total))
            || bytes(client)
                >= Math.max(FLOOD_BYTES_PER_SECOND_MIN, FLOOD_SHARE_MIN * bytes(total));
    if (!dominates) {
      return;
    }
    Optional<String> harm = harmToStore(client).or(() -> harmToOthers(client, total));
    if (harm.isPresent()) {
      Findings.Evidence flood =
          findings.add(
              Cause.CLIENT_FLOOD,
              List.of(),
              "%s makes %s of all %s calls a second, with %s a second. %s"
                  .formatted(
                      client.getName().isEmpty() ? "One client" : client.getName(),
                      Math.round(calls(client)),
                      Math.round(calls(total)),
                      Words.size(Math.round(bytes(client))),
                      harm.get()));
      // Suggest a rate limit only if the client makes calls. It wouldn't restrain a client that
      // only watches.
      if (calls(client) >= 1 && SHELL_WORD.matcher(client.getName()).matches()) {
        flood.remedy(
            "If this load is intended, give the members more resources. If not, stop the client, or limit its calls a second with `balsactl limit set %1$s %2$s`. That lasts until `balsactl limit remove %1$s`."
                .formatted(
                    client.getName(), Math.max(1, Math.min(100, Math.round(calls(client) / 10)))));
      }
    }
  }

  private Optional<String> harmToStore(LoadSource client) {
    return views.answering().stream()
        .map(View::details)
        .filter(member ->
            member.getDbSizeQuota() > member.getDbSizeInUse()
                && client.getWrittenBytesPerSecond() > 0)
        .map(member ->
            1000.0
                * (member.getDbSizeQuota() - member.getDbSizeInUse())
                / client.getWrittenBytesPerSecond())
        .min(Comparator.naturalOrder())
        .filter(millis -> millis < TIME_TO_QUOTA_MIN.toMillis())
        .map(millis -> "Without a compaction, it fills the store in " + Words.time(millis) + ".");
  }

  private Optional<String> harmToOthers(LoadSource client, LoadSource total) {
    if (calls(total) - calls(client) < PER_SECOND_MIN
        || findings.has(
            Cause.QUORUM_LOST, Cause.NO_LEADER, Cause.CPU_THROTTLED, Cause.LINK_LOSSY)) {
      return Optional.empty();
    }
    // Allow for the latency that isn't due to load: a call may take two round trips, and wait for
    // two flushes each at the leader and at a follower.
    double roundTrip =
        views.links().stream().mapToDouble(link -> link.seen().getRoundTripMs()).max().orElse(0);
    return views.answering().stream()
        .flatMap(member ->
            mediansAbove(member, MEDIAN_CALL_MILLIS_MAX + 2 * roundTrip + 4 * flushMillis(member)))
        .max(Comparator.naturalOrder())
        .map(median ->
            "Other clients share the cluster, and the median call takes "
                + Words.time(median)
                + ".");
  }

  private static Stream<Float> mediansAbove(View member, double millis) {
    return Stream.of(member.details().getReads(), member.details().getWrites())
        .filter(calls -> calls.getCount() >= 10 * PER_SECOND_MIN)
        .map(Activity::getMedianMs)
        .filter(median -> median > millis);
  }

  /** Returns the slowest flush that a member's calls may wait for: its own, the leader's, or one of the fastest majority. */
  private double flushMillis(View member) {
    Stream<View> quorum =
        views.answering().stream()
            .filter(View::isVoter)
            .sorted(Comparator.comparingDouble(StorageRules::flushMillis))
            .limit(views.majority());
    return Stream.concat(quorum, views.leader().stream())
        .mapToDouble(StorageRules::flushMillis)
        .reduce(StorageRules.flushMillis(member), Math::max);
  }

  private void checkRejections(View member, RecentRejections refused) {
    String reason = refused.getReason();
    // Rejections by a rate limit are no finding: an operator has set that limit on purpose, for
    // example against a flood.
    if (refused.getPerSecond() < PER_SECOND_MIN
        || reason.equals(Reason.RATE_LIMIT.label())
        || (reason.equals(Reason.NO_SPACE.label())
            && findings.has(Cause.DISK_FULL, Cause.QUOTA_EXCEEDED))) {
      return;
    }
    String detail =
        "the limit %s refuses %s calls or connections a second%s"
            .formatted(
                reason,
                Math.round(refused.getPerSecond()),
                refused.getClient().isEmpty() ? "" : ", most recently of " + refused.getClient());
    if (reason.equals(Reason.PREFIX_QUOTA.label())) {
      findings.add(Cause.PREFIX_QUOTA, List.of(), member.name() + ": " + detail + ".");
    } else {
      findings.add(Cause.CLIENTS_REJECTED, member, detail).remedy(refused.getRemedy() + ".");
    }
  }

  private static double calls(LoadSource source) {
    return source.getReadsPerSecond() + source.getWritesPerSecond();
  }

  private static double bytes(LoadSource source) {
    return source.getReadBytesPerSecond() + source.getWrittenBytesPerSecond();
  }
}
