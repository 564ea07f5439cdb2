package io.balsa.raft.testkit.careless;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Acts as an operator who follows the advice in error messages and statuses. Gives up data only if the operator's earlier
 * mistakes (see {@link Excuses}) explain the need.
 */
final class Advice {
  private static final Pattern HOST = Pattern.compile("n\\d");
  private static final Pattern ELSEWHERE = Pattern.compile("call movedFrom\\(\"(\\w+)");
  private static final Pattern WITHOUT_DATA =
      Pattern.compile("(\\[[^]]*] show no data|n\\d doesn't answer)");
  private static final Pattern GONE =
      Pattern.compile("no host that answers has data of (\\S+)\\. ");

  /**
   * A pattern for a sentence of advice, and the action that follows it. The pattern's first group captures the affected hosts.
   * The action returns whether it has done anything.
   */
  private record Rule(String name, Pattern sentence, BiPredicate<Advice, String> remedy) {
    Rule(String name, String sentence, BiPredicate<Advice, String> remedy) {
      this(name, Pattern.compile(sentence), remedy);
    }
  }

  /** The kinds of advice that the operator follows, the least harmful first. */
  private static final List<Rule> RULES =
      List.of(
          new Rule("FOREIGN", "(n\\d)x? belongs to cluster", onMachine(Advice::replaceDirectory)),
          new Rule(
              "MOUNT",
              "(n\\d) has voted with another directory. Mount",
              onMachine(Advice::mountOrRefill)),
          new Rule("SEEDS", "(?m)^(n\\d) .*seeds must name", onMachine(Advice::correctSeeds)),
          new Rule(
              "ADD_HOST",
              "(n\\d) (?:runs at .* call addHost|leads .* Add it)",
              onMachine(Advice::add)),
          new Rule(
              "START",
              "(n\\d) (?:at \\w+: connection refused|has no endpoint since a move)",
              Advice::startOrRemove),
          new Rule(
              "RESTART",
              "(n\\d) was (?:fenced|rolled back).*[Rr]estart it",
              onMachine(Advice::restart)),
          new Rule(
              "OTHER_DISK", "on (n\\d) has stopped: .*Replace the disk", onMachine(Advice::empty)),
          new Rule(
              "KEEP_ONE_SIDE",
              "\\A(?s:.*?)] and (.*) follow different .*Keep one side",
              onMachine(Advice::giveUp)),
          new Rule(
              "EMPTY",
              "\\A(?s:.*?)(n\\d)(?:, s| has followed .* S)tart it with an empty directory",
              onMachine(Advice::giveUp)));

  private final Site site;
  private final Lab lab;
  private final Operator operator;
  private final Set<String> lost = new TreeSet<>();
  private final Map<String, Integer> failedRepairs = new HashMap<>();
  private String lastRecovery = "";
  private boolean hasMetadataLeader;

  Advice(Site site, Operator operator) {
    this.site = site;
    this.lab = site.lab;
    this.operator = operator;
  }

  private static BiPredicate<Advice, String> onMachine(BiPredicate<Advice, Machine> remedy) {
    return (advice, host) ->
        advice.machine(host).filter(machine -> remedy.test(advice, machine)).isPresent();
  }

  private Optional<Machine> machine(String host) {
    return site.machines.stream().filter(machine -> machine.name.equals(host)).findAny();
  }

  /** Follows the advice in the error of a failed start, and starts the server again. */
  void followError(Machine machine) {
    String error = machine.error;
    Matcher elsewhere = ELSEWHERE.matcher(error);
    if (elsewhere.find()) {
      lab.world.reached("ADVICE_MOVED_FROM");
      String former = elsewhere.group(1);
      machine.declaration =
          former.startsWith(site.name)
              ? builder -> builder.movedFrom(former)
              : builder -> builder.forkedFrom(former, site.name);
    } else if (error.contains("with its own directory")) {
      replaceDirectory(machine);
    } else if (error.contains("Mount its volume")) {
      mountOrRefill(machine);
    } else if (!error.contains("Start this host again when the others run")) {
      lab.check(false, "AdviceHelps", () -> machine + " gives no advice: " + error);
    } else if (failedRepairs.merge(machine.name, 1, Integer::sum) > 1
        && (site.excuses.explainsLostMajority() || !error.contains("no leader of"))) {
      lab.world.reached("ADVICE_GIVE_UP_DATA");
      replaceDirectory(machine);
    }
    machine.restart();
  }

  /** Applies the first rule that helps, and returns whether there is one. */
  boolean followStatus(List<String> sentences) {
    String text = String.join("\n", sentences);
    hasMetadataLeader = !text.contains("balsa.metadata has no leader");
    for (Rule rule : RULES) {
      boolean hasActed = false;
      for (String host : hosts(rule.sentence(), text)) {
        hasActed |= rule.remedy().test(this, host);
      }
      if (hasActed) {
        lab.note(site.name + "op", "has followed the advice " + rule.name());
        lab.world.reached("ADVICE_" + rule.name());
        return true;
      }
    }
    if (text.contains("lower the number of replicas")) {
      operator.attempt("lower the replicas", admin -> admin.setReplicas(1));
    }
    boolean isNewInstallation = text.contains("call bootstrap");
    if ((isNewInstallation || text.contains("call recover") || text.contains("has no leader"))
        && startAllWithTheirData()) {
      if (isNewInstallation) {
        reinstall();
      } else if (site.excuses.explainsLostMajority()) {
        recover();
      }
    }
    return false;
  }

  /**
   * Restarts each host that has the wrong disk with its own, as the first step of the documented recovery. Returns whether all
   * servers run.
   */
  private boolean startAllWithTheirData() {
    site.running().stream()
        .filter(machine -> machine.mounted != machine.own)
        .forEach(this::mountOrRefill);
    return site.running().stream().allMatch(machine -> machine.server().isPresent());
  }

  private void recover() {
    lab.world.reached("ADVICE_RECOVER");
    site.excuses.onRecovery();
    do {
      lastRecovery = operator.attempt("recover " + lost, admin -> admin.recover(lost));
    } while (lost.addAll(hosts(WITHOUT_DATA, lastRecovery)));
    for (String group :
        GONE.matcher(lastRecovery).results().map(match -> match.group(1)).toList()) {
      if (group.equals("balsa.metadata")) {
        reinstall();
      } else if (site.excuses.explainsLostGroup()) {
        operator.attempt("delete " + group, admin -> admin.deleteGroup(group));
        operator.attempt("recover " + lost, admin -> admin.recover(lost));
      }
    }
  }

  private void reinstall() {
    if (site.excuses.explainsLostGroup()) {
      lab.world.reached("ADVICE_NEW_CLUSTER");
      operator.install();
    }
  }

  @CanIgnoreReturnValue
  private boolean replaceDirectory(Machine machine) {
    return machine.mounted == machine.own ? empty(machine) : mountOrRefill(machine);
  }

  @CanIgnoreReturnValue
  private boolean mountOrRefill(Machine machine) {
    machine.refills |= machine.mounted == machine.own;
    machine.mustWait = false;
    machine.mounted = machine.own;
    return restart(machine);
  }

  private boolean giveUp(Machine machine) {
    return site.excuses.explainsLostMajority() && empty(machine);
  }

  private boolean empty(Machine machine) {
    machine.empty();
    return mountOrRefill(machine);
  }

  private boolean correctSeeds(Machine machine) {
    return machine.hasFormerSeeds() && restart(machine);
  }

  private boolean restart(Machine machine) {
    machine.restart();
    return true;
  }

  private boolean add(Machine machine) {
    return hasMetadataLeader
        && operator
            .attempt("add " + machine.name, admin -> admin.addHost(machine.name, machine.endpoint))
            .isEmpty();
  }

  /**
   * Starts or adds a host that the advice names, or removes it if it has no machine. The metadata can name a host that wasn't
   * copied, that was removed after its disk image was taken, or that has moved without data.
   */
  private boolean startOrRemove(String host) {
    Machine machine = machine(host).orElse(null);
    if (machine != null) {
      return machine.isOn ? machine.server().isPresent() && add(machine) : empty(machine);
    }
    if (hasMetadataLeader) {
      operator.attempt(
          "remove " + host,
          admin -> {
            admin.setReplicas(1);
            admin.removeHost(host);
          });
    }
    return false; // The removal may need a recovery.
  }

  private static List<String> hosts(Pattern sentence, String text) {
    return sentence
        .matcher(text)
        .results()
        .flatMap(match -> HOST.matcher(match.group(1)).results())
        .map(MatchResult::group)
        .distinct()
        .toList();
  }

  @Override
  public String toString() {
    return lastRecovery
        + site.running().stream().map(machine -> machine.error).collect(Collectors.joining());
  }
}
