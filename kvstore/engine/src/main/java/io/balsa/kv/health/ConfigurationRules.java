package io.balsa.kv.health;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Compares the members' releases and flags. Differences are warnings, because each rolling change has them. */
record ConfigurationRules(Views views, Findings findings) {
  void check() {
    compare(
        Cause.VERSIONS_DIFFER,
        "The release",
        views.answering(),
        member -> member.details().getVersion());
    Set<String> flags = new TreeSet<>();
    views.members().forEach(member -> flags.addAll(member.observed().getSettingsMap().keySet()));
    for (String flag : flags) {
      compare(
          Cause.SETTINGS_DIFFER,
          flag,
          views.where(member -> member.observed().containsSettings(flag)),
          member -> member.observed().getSettingsOrThrow(flag));
    }
    int supported =
        views.members().stream()
            .mapToInt(member -> member.details().getSupportedVersion())
            .min()
            .orElse(0);
    int finalized = views.status().getStoreVersion();
    // Report nothing while a member is starting, because it may not know of the finalization yet.
    if (supported > finalized
        && views.where(member -> member.details().getIsStarting()).isEmpty()) {
      findings.add(
          Cause.UPGRADE_UNFINALIZED,
          List.of(),
          "All members support store version %s, but the cluster uses %s."
              .formatted(supported, finalized));
    }
  }

  /** Reports the members whose value differs from that of the majority, or all members if no value has a majority. */
  private void compare(
      Cause cause, String subject, List<View> members, Function<View, String> valueOf) {
    Map<String, List<View>> byValue =
        members.stream()
            .collect(Collectors.groupingBy(valueOf, LinkedHashMap::new, Collectors.toList()));
    if (byValue.size() < 2) {
      return;
    }
    List<String> values = new ArrayList<>();
    byValue.forEach((value, group) ->
        values.add(
            (value.isEmpty() ? "unset" : value)
                + " on "
                + Words.list(group.stream().map(View::name).toList())));
    findings.add(
        cause,
        byValue.values().stream()
            .filter(group -> 2 * group.size() <= members.size())
            .flatMap(List::stream)
            .toList(),
        subject + " is " + String.join(", but ", values) + ".");
  }
}
