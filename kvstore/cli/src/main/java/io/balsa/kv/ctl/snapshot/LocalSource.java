package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.server.StoppedMemberState;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** Opens a snapshot or a data directory for a restore. A mixin with their options. */
public final class LocalSource {
  @Option(
      names = "--source-wal-dir",
      paramLabel = "DIR",
      description =
          "If the source is a data directory: its --wal-dir (default: that of its last start).")
  private Optional<Path> sourceWalDir = Optional.empty();

  @Option(
      names = "--skip-hash-check",
      description =
          "Don't verify the hash of the snapshot. If it is damaged, the new cluster may lack keys"
              + " or have wrong values.")
  private boolean skipsHashCheck;

  @Mixin private ArchiveComparison archive = new ArchiveComparison();

  /** Returns the value of {@code --balsa-backup-key-file}. */
  public Optional<Path> keyFile() {
    return archive.keyFile();
  }

  /** Whether an option is set that means nothing for an archive. */
  public boolean hasOwnOptions() {
    return sourceWalDir.isPresent() || skipsHashCheck || archive.hasUrl();
  }

  public Restored restore(CommandSpec command, Path source, Restored.Target target)
      throws IOException {
    return Files.isDirectory(source)
        ? restoreDirectory(command, source, target)
        : restoreFile(command, source, target);
  }

  private Restored restoreDirectory(CommandSpec command, Path dir, Restored.Target target)
      throws IOException {
    if (skipsHashCheck) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--skip-hash-check applies only to a file, but " + dir + " is a directory");
    }
    StoppedMemberState source =
        new StoppedMemberState(
            Disk.ofSystem(),
            dir,
            sourceWalDir,
            (timeline, last) -> archive.requireNoLoss(timeline, last, Invocation.of(command)));
    var member = target.restore(source);
    StoppedMemberState.Recovered end = source.recovered();
    printLoss(command.commandLine().getErr(), end);
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("savedRevision", end.revision());
    fields.put("savedTerm", end.last().term());
    fields.put("savedIndex", end.last().index());
    fields.put("unconfirmedEntries", end.unconfirmedEntries());
    fields.put("problems", end.problems());
    return new Restored(member, "old directory", List.of(), fields);
  }

  private static void printLoss(PrintWriter err, StoppedMemberState.Recovered end) {
    end.problems().forEach(problem -> err.println("warning: " + problem));
    err.printf(
        "Lost: any writes after revision %d (term %d, index %d%s). %s%n",
        end.revision(),
        end.last().term(),
        end.last().index(),
        end.timeMillis() > 0 ? ", " + Instant.ofEpochMilli(end.timeMillis()) : "",
        end.problems().isEmpty()
            ? "The directory is intact, and has no later ones"
            : "The member may have acknowledged later ones");
  }

  private Restored restoreFile(CommandSpec command, Path file, Restored.Target target)
      throws IOException {
    if (sourceWalDir.isPresent() || archive.hasUrl() || keyFile().isPresent()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--source-wal-dir and --balsa-backup-* apply only to a data directory, but "
              + file
              + " is none");
    }
    if (skipsHashCheck) {
      command
          .commandLine()
          .getErr()
          .println(
              "warning: not verifying the hash of "
                  + file
                  + ". If the file is damaged, the new cluster may lack keys or have wrong values");
    }
    try (EtcdSnapshot saved = EtcdSnapshot.open(file, skipsHashCheck)) {
      return new Restored(target.restore(saved), "snapshot", List.of(), Map.of());
    }
  }
}
