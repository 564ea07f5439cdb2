package io.balsa.kv.simulator.careless;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Checks that a recovery destroys no last copy of an acknowledged write. It searches the bytes of all files, without the store's readers. */
final class LastCopyOracle {
  private static final Pattern MARK = Pattern.compile("<<write [0-9]+>>");

  private final StoreRun run;
  private final List<SimMember> machines;
  private Set<String> guarded = Set.of();

  LastCopyOracle(StoreRun run, List<SimMember> machines) {
    this.run = run;
    this.machines = machines;
  }

  /** Returns a value that can be found among other bytes. */
  static String mark(int number) {
    return "<<write " + number + ">>";
  }

  /** Guards those of these values that the disaster has left on some disk. */
  void guard(Set<String> acknowledged) {
    guarded = new TreeSet<>(acknowledged);
    guarded.retainAll(stored());
  }

  void check(String step) {
    Set<String> lost = new TreeSet<>(guarded);
    lost.removeAll(stored());
    run.check(lost.isEmpty(), "DeleteLast", "after %s, no disk has %s", step, lost);
  }

  private Set<String> stored() {
    Set<String> found = new TreeSet<>();
    for (SimMember machine : machines) {
      MemoryDisk disk = machine.disk().files();
      for (Path file : disk.files()) {
        try {
          String bytes = new String(disk.content(file), StandardCharsets.ISO_8859_1);
          MARK.matcher(bytes).results().map(MatchResult::group).forEach(found::add);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    return found;
  }
}
