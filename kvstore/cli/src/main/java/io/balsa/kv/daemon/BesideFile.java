package io.balsa.kv.daemon;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flag;
import io.balsa.kv.server.config.FlagTable;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.Flags.Setting;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Combines a configuration file with the flags and variables beside it. etcd ignores those, and its installers rely on that. So
 * under the name {@code etcd}, the program ignores etcd's settings where that is harmless.
 */
final class BesideFile {
  private enum Verdict {
    APPLY,
    IGNORE,
    REFUSE
  }

  /** The settings that {@code member add} and {@code member join} print for a member's first start. */
  private static final Set<String> JOINING = Set.of("initial-cluster", "initial-cluster-state");

  private final Flags file;
  private final Flags beside;
  private final boolean isEtcd;

  private BesideFile(Flags file, Flags beside, boolean isEtcd) {
    this.file = file;
    this.beside = beside;
    this.isEtcd = isEtcd;
  }

  /**
   * @param isEtcd whether the program was called by the name {@code etcd}
   * @throws UsageException if a setting beside the file can be neither applied nor ignored
   */
  static SortedMap<String, Setting> merge(
      SortedMap<String, Setting> file,
      SortedMap<String, Setting> beside,
      boolean isEtcd,
      Consumer<String> warnings) {
    BesideFile rules = new BesideFile(Flags.of(file), Flags.of(beside), isEtcd);
    SortedMap<String, Setting> merged = new TreeMap<>(file);
    List<String> ignored = new ArrayList<>();
    beside.forEach((name, setting) -> {
      Flag flag = FlagTable.get(name);
      String shown = setting.source().isEmpty() ? flag.spelling() : setting.source();
      if (rules.beside.given(name).isEmpty() || rules.isAsInFile(flag)) {
        return;
      }
      switch (rules.verdict(flag, setting.source().isEmpty())) {
        case APPLY -> merged.put(name, setting);
        case IGNORE -> ignored.add(shown);
        case REFUSE ->
            throw new UsageException(
                rules.isInFile(name)
                    ? "%s contradicts %s: remove one of them".formatted(shown, sourceIn(file, name))
                    : shown
                        + " can't stand beside --config-file: move it into the file, or remove it");
      }
    });
    if (!ignored.isEmpty()) {
      warnings.accept(
          "as in etcd, --config-file overrides the following settings: "
              + String.join(", ", ignored));
    }
    return merged;
  }

  private static String sourceIn(SortedMap<String, Setting> file, String name) {
    return file.getOrDefault(name, new Setting("", "--config-file")).source();
  }

  private boolean isInFile(String name) {
    return file.given(name).isPresent();
  }

  private boolean isAsInFile(Flag flag) {
    String name = flag.name();
    return isInFile(name)
        && (flag.isBoolean() && flag.isHonoured()
            ? file.isOn(name) == beside.isOn(name)
            : file.get(name).equals(beside.get(name)));
  }

  private Verdict verdict(Flag flag, boolean isOnCommandLine) {
    String name = flag.name();
    if (flag.isOwn()) {
      return isInFile(name) ? Verdict.REFUSE : Verdict.APPLY;
    } else if (JOINING.contains(name) && beside.get("initial-cluster-state").equals("existing")) {
      return Verdict.APPLY;
    } else if (!flag.isHonoured()) {
      return isEtcd || isInFile(name) ? Verdict.IGNORE : Verdict.APPLY;
    } else if (name.equals("force-new-cluster") && beside.isOn(name)) {
      return Verdict.REFUSE; // It may be a leftover, and would end the present cluster.
    } else if (isInFile(name) || name.equals("name")) {
      // Service units set variables, such as the host's name, as defaults. Another name would
      // select another default directory.
      return isOnCommandLine && !isEtcd ? Verdict.REFUSE : Verdict.IGNORE;
    } else if (name.equals("data-dir")) {
      return dataDirVerdict();
    } else if (isEtcd) {
      return leavesPortOpen(flag) ? Verdict.REFUSE : Verdict.IGNORE;
    }
    return Verdict.APPLY;
  }

  /** Applies the directory, unless an earlier start has ignored it, and has left the member's data in the default one. */
  private Verdict dataDirVerdict() {
    if (!Files.exists(Path.of(file.get("name") + ".etcd", "member"))) {
      return Verdict.APPLY;
    }
    if (isEtcd) {
      return Verdict.IGNORE;
    }
    throw beside.withSource(
        new UsageException(
            "--data-dir stands beside --config-file, but %s.etcd has a member's data: set data-dir in the file to the right directory"
                .formatted(file.get("name"))));
  }

  /** Returns whether clients or peers that the setting excludes would get in without it. */
  private boolean leavesPortOpen(Flag flag) {
    String name = flag.name();
    boolean isImplied =
        name.endsWith("client-cert-auth")
            && isInFile(name.replace("client-cert-auth", "trusted-ca-file"));
    return flag.restrictsAccess() && !beside.isDefault(name) && !isImplied;
  }
}
