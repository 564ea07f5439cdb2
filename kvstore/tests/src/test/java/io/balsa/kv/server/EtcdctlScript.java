package io.balsa.kv.server;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A script of etcdctl commands with their expected output. The format:
 *
 * <pre>
 * # A comment.
 * $ put a 1                     runs a command until it exits
 * &lt; a line of its input
 *   | a line of its output      "  ! " for stderr, "  = 1" for an exit code other than 0
 *   differs: the reason for a difference, followed by the output with Balsa
 * $ -w * get a                  runs the command once for each output format
 * $ watch --prefix a &amp;w         runs the command in the background under the name w
 * w: has 3                      waits until w has printed three lines
 * w: say watch b                sends a line of input to w
 * w: stop                       sends SIGTERM to w and prints its output
 * w: end                        waits until w exits and prints its output
 * &gt; --flag=x                    sets a flag of both clusters; &gt;&gt; sets it only for Balsa
 * </pre>
 *
 * {@link EtcdctlVariables} replaces the names in braces.
 */
final class EtcdctlScript {
  private static final String DIFFERS = "  differs: ";

  /** A command with its output, or a comment. The output with Balsa equals that with etcd unless there is a reason. */
  record Step(
      String command,
      List<String> input,
      List<String> etcdOutput,
      @Nullable String reason,
      List<String> balsaOutput) {
    boolean isComment() {
      return !command.startsWith("$ ") && !command.matches("\\w+: .*");
    }

    private List<String> lines() {
      List<String> lines = new ArrayList<>(List.of(command));
      input.forEach(line -> lines.add(("< " + line).strip()));
      lines.addAll(etcdOutput);
      if (reason != null) {
        lines.add(DIFFERS + reason);
        lines.addAll(balsaOutput);
      }
      return lines;
    }

    /** Returns this command with its actual output. A difference keeps its reason. */
    Step withOutput(List<String> fromEtcd, List<String> fromBalsa) {
      if (fromEtcd.equals(fromBalsa)) {
        return new Step(command, input, fromEtcd, null, List.of());
      }
      return new Step(command, input, fromEtcd, reason == null ? "?" : reason, fromBalsa);
    }
  }

  private EtcdctlScript() {}

  static List<Step> parse(List<String> lines) {
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < lines.size(); ) {
      int end = i + 1;
      while (end < lines.size() && lines.get(end).matches("(<|  ).*")) {
        end++;
      }
      steps.add(parseStep(lines.get(i), lines.subList(i + 1, end)));
      i = end;
    }
    return Collections.unmodifiableList(steps);
  }

  private static Step parseStep(String command, List<String> lines) {
    List<String> input = new ArrayList<>();
    List<String> etcdOutput = new ArrayList<>();
    List<String> balsaOutput = new ArrayList<>();
    String reason = null;
    for (String line : lines) {
      if (line.startsWith("<")) {
        input.add(line.substring(1).stripLeading());
      } else if (line.startsWith(DIFFERS)) {
        reason = line.substring(DIFFERS.length());
      } else {
        (reason == null ? etcdOutput : balsaOutput).add(line);
      }
    }
    return new Step(command, input, etcdOutput, reason, balsaOutput);
  }

  /** Returns the flags on all lines that start with this mark. */
  static List<String> flags(String mark, List<Step> steps) {
    return steps.stream()
        .map(Step::command)
        .filter(line -> line.startsWith(mark + " "))
        .map(line -> line.substring(mark.length() + 1))
        .toList();
  }

  static List<String> print(List<Step> steps) {
    return steps.stream().flatMap(step -> step.lines().stream()).toList();
  }
}
