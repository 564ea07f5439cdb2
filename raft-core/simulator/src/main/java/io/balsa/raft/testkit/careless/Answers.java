package io.balsa.raft.testkit.careless;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Checks that the linearizable responses of all hosts come from one sequence of commands. The sequence may be replaced only if a
 * mistake of the operator explains that; see {@link Excuses}.
 */
final class Answers {
  private final Lab lab;
  private final Excuses excuses;

  /** For each group, the longest sequence of commands that a client has received from its current history. */
  private final Map<String, String> latest = new TreeMap<>();

  /** How often each group has switched to a history that lacks acknowledged commands. */
  private final Map<String, Integer> changes = new TreeMap<>();

  Answers(Lab lab, Excuses excuses) {
    this.lab = lab;
    this.excuses = excuses;
  }

  /**
   * Returns the acknowledged commands of each group, as seen from this machine. If a split brain has put its replica on another
   * history than the latest response, returns the replica's own commands.
   */
  Map<String, String> acknowledged(Machine machine) {
    Map<String, String> acknowledged = new TreeMap<>(latest);
    acknowledged.replaceAll((group, known) -> {
      String own = machine.applied(group);
      if (own.startsWith(known)) {
        return known;
      }
      String kept = excuses.keptBy(machine.name, group, known);
      return kept.startsWith(own) ? kept : own;
    });
    return acknowledged;
  }

  /** Returns the acknowledged commands of each group's current history. */
  Map<String, String> latest() {
    return Map.copyOf(latest);
  }

  void inherit(Answers original) {
    latest.putAll(original.latest);
  }

  /**
   * Returns the check for the answer to a call that begins now.
   *
   * @param command empty for a read
   */
  Consumer<String> expect(Machine machine, String group, String command) {
    String before = latest.getOrDefault(group, "");
    int changesBefore = changes.getOrDefault(group, 0);
    return history -> {
      lab.check(
          history.endsWith(command),
          "OwnResult",
          () -> "%sreceives [%s] on %s".formatted(command, history, machine));
      lab.check(
          !command.isEmpty() || !machine.mustWait,
          "EmptyDirectoryWaits",
          () -> machine + " was refilled without the setting");
      // Skip the check if the group has switched to another history during the call, because the
      // response may come from either.
      if (changes.getOrDefault(group, 0) == changesBefore) {
        onAnswer(machine, group, before, history);
      }
    };
  }

  private void onAnswer(Machine machine, String group, String before, String history) {
    String known = latest.getOrDefault(group, "");
    if (history.startsWith(known)) {
      latest.put(group, history);
    } else if (!history.startsWith(before) || !known.startsWith(history)) {
      String finding =
          "%s answers [%s] for %s, after [%s]".formatted(machine, history, group, known);
      lab.note("check", finding);
      lab.world.reached("HISTORY_CHANGED");
      lab.check(excuses.explainsLoss(group, known, history), "AcknowledgedStays", () -> finding);
      lab.check(
          excuses.takeChange(group, machine.site.haveHostsMet()), "OneHistory", () -> finding);
      latest.put(group, history);
      changes.merge(group, 1, Integer::sum);
    }
  }
}
