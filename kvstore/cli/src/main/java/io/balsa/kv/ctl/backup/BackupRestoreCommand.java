package io.balsa.kv.ctl.backup;

import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.snapshot.RestoreOptions;
import io.balsa.kv.ctl.snapshot.Restored;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl backup restore} creates the data directory of a member of a new cluster from an archive. */
@Command(
    name = "restore",
    description = "Creates the data directory of a member of a new cluster from an archive.",
    footer = {
      "",
      """
      Restores the latest state, unless an option selects a moment. Run it once for each member. \
      Members that were restored to different states refuse each other; the output names the options \
      that repeat a state. 'balsactl restore' does the same with fewer steps.\
      """
    })
final class BackupRestoreCommand implements Callable<Integer> {
  @Option(names = "--dry-run", description = "Replay into --work-dir, and create no member.")
  private boolean isDryRun;

  @Mixin private ArchiveSource source = new ArchiveSource();
  @Mixin private ArchiveOptions archive = new ArchiveOptions();
  @Mixin private RestoreOptions member = new RestoreOptions();
  @Mixin private Output output = new Output();
  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    Restored.Target target =
        isDryRun ? RestoreOptions.dryRun(command, archive.workDir()) : member.target();
    Optional<Long> bump = member.toOptions().bumpRevision();
    Restored restored = source.restore(command, archive, bump.orElse(0L), target);
    Map<String, Object> state = restored.fields();
    bump.or(() -> Optional.of(0L).filter(_ -> member.toOptions().standby()))
        .ifPresent(given -> state.put("bumpRevision", given));
    PrintWriter out = command.commandLine().getOut();
    restored.print(out, command.commandLine().getErr(), output.isJson());
    if (!output.isJson()) {
      out.printf(
          "For the same state on each member, use --timeline=%s --index=%s --bump-revision=%s%n",
          state.get("timeline"), state.get("index"), state.get("bumpRevision"));
    }
    return 0;
  }
}
