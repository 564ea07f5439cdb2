package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.raft.runtime.ThreadRuntime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The directory in which a command keeps a temporary database. */
final class WorkDirectory {
  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description =
          "Directory for the temporary database (default: that of FILE, if it is writable).")
  private Optional<Path> workDir = Optional.empty();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  /** Creates an empty directory for the work on a snapshot file. It is deleted when the command ends. */
  Path create(Path file) throws IOException {
    Invocation invocation = Invocation.of(command);
    Optional<Path> parent =
        workDir.or(
            () -> Optional.ofNullable(file.toAbsolutePath().getParent()).filter(Files::isWritable));
    return invocation.scratchDirectory(
        parent.isPresent() ? parent.get() : invocation.temporaryDirectory());
  }

  /** Verifies and unpacks the snapshot from a file, and applies the function to the state directory. */
  <T> T read(Path file, EtcdSnapshot saved, Function<Path, T> reader) throws IOException {
    Path unpacked = create(file);
    try (ThreadRuntime runtime = new ThreadRuntime()) {
      return saved.createState(
          runtime,
          unpacked,
          JvmHeap.stateOfTool(),
          new ByteProgress(command.commandLine().getErr(), "verified"),
          () -> reader.apply(unpacked));
    }
  }
}
