package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.model.Replay;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.EventHistory;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Checks that all members end with identical data, and that this data is the result of all events in the event history.
 * {@link KvChecker} checks that the event history contains all acknowledged writes.
 */
public final class FinalStateChecker {
  private FinalStateChecker() {}

  public static Verdict check(List<FinalState> members, EventHistory eventHistory) {
    Findings findings = new Findings("final-state");
    Replay replay = eventHistory.finalState();
    for (FinalState member : members) {
      findings.checked();
      if (member.revision() != replay.revision()) {
        findings.violated(
            member.member()
                + " is at revision "
                + member.revision()
                + ", expected "
                + replay.revision());
      }
      compare(member.member(), member.keys(), replay.keys(), findings);
      FinalState first = members.get(0);
      if (member.hash() != first.hash()) {
        findings.violated(
            String.format(
                "HashKV of %s is %08x, but that of %s is %08x",
                member.member(), member.hash(), first.member(), first.hash()));
      }
    }
    return Verdict.of(findings);
  }

  private static void compare(
      String member,
      Map<String, Version> actual,
      Map<String, Version> expected,
      Findings findings) {
    TreeSet<String> keys = new TreeSet<>(actual.keySet());
    keys.addAll(expected.keySet());
    for (String key : keys) {
      if (!Objects.equals(actual.get(key), expected.get(key))) {
        findings.violated(
            member + ": " + key + " is " + actual.get(key) + ", expected " + expected.get(key));
      }
    }
  }
}
