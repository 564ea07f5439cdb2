package io.balsa.raft.testkit.careless;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Checks that the linearizable answers of all hosts come from one history, unless the {@link Excuses} explain a change. */
final class Answers {
  private final Lab lab;
  private final Excuses excuses;

  /** The longest answer from the present history of each group. */
  private final Map<String, String> latest = new TreeMap<>();

  /** How often each group has changed its history. */
  private final Map<String, Integer> changes = new TreeMap<>();

  Answers(Lab lab, Excuses excuses) {
    this.lab = lab;
    this.excuses = excuses;
  }

  /** Returns what was acknowledged in this machine's histories. During a split, that may not be the history of the latest answer. */
  Map<String, String> acknowledged(Machine machine) {
    Map<String, String> acknowledged = new TreeMap<>(latest);
    acknowledged.replaceAll(
        (group, known) -> {
          String own = machine.applied(group);
          return own.startsWith(known) || known.startsWith(own) ? known : own;
        });
    return acknowledged;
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
      // A call that overlaps a change of the history may answer from either.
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
