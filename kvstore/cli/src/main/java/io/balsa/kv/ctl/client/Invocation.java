package io.balsa.kv.ctl.client;

import io.balsa.kv.backup.BackupConfig;
import io.balsa.kv.daemon.ProgramSettings;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flags;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** One run of {@code balsactl}: its standard input, its environment variables and its open connections. Thread-safe. */
public final class Invocation implements AutoCloseable {
  private final InputStream in;
  private final Map<String, String> environment;
  private final Deque<Runnable> atEnd = new ConcurrentLinkedDeque<>();
  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();
  private @Nullable Flags memberSettings;

  /** The root command, through which the other commands find their invocation. */
  public interface Source {
    Invocation invocation();
  }

  public Invocation(InputStream in, Map<String, String> environment) {
    this.in = in;
    this.environment = environment;
  }

  /** Returns the run to which a command belongs. */
  public static Invocation of(CommandSpec command) {
    if (command.root().userObject() instanceof Source source) {
      return source.invocation();
    }
    throw new IllegalStateException("the root command has no invocation");
  }

  public InputStream in() {
    return in;
  }

  public Map<String, String> environment() {
    return environment;
  }

  /**
   * Returns the settings that a member would have in this environment: those of its variables, and of the file that {@code
   * ETCD_CONFIG_FILE} names. etcdutl reads no variables.
   *
   * @throws UsageException if a member would refuse them
   */
  public synchronized Flags memberSettings() {
    if (memberSettings == null) {
      boolean isEtcdutl = Program.of(environment) == Program.ETCDUTL;
      memberSettings = ProgramSettings.load(List.of(), isEtcdutl ? Map.of() : environment);
    }
    return memberSettings;
  }

  /** Returns the URL of the archive in the {@linkplain #memberSettings member's settings}. */
  public Optional<String> memberArchive() {
    return memberSettings().given("balsa-backup-url").filter(url -> !url.equals(BackupConfig.OFF));
  }

  /** Returns the key file in the {@linkplain #memberSettings member's settings}, if these name the same archive. */
  public Optional<Path> keyFileOf(String archiveUrl) {
    return memberArchive()
        .filter(archiveUrl::equals)
        .flatMap(own -> memberSettings().given("balsa-backup-key-file"))
        .map(Path::of);
  }

  /** Registers a task that runs when the command has ended, before those registered earlier. */
  public void atEnd(Runnable task) {
    atEnd.push(task);
  }

  /** Records that the run has ended, and that its output is complete. Only the first call counts. */
  public void endWith(int code) {
    exitCode.complete(code);
  }

  /** Waits until the run has ended, and returns its exit code. */
  int awaitEnd() {
    return exitCode.join();
  }

  /** Returns the default directory for temporary files, which can be as large as the store. The JVM itself ignores {@code TMPDIR}. */
  public Path temporaryDirectory() throws IOException {
    String variable = environment.getOrDefault("TMPDIR", "");
    Path dir = Path.of(variable.isEmpty() ? System.getProperty("java.io.tmpdir") : variable);
    if (!Files.isWritable(dir)) {
      throw new IOException(
          "can't write temporary files to "
              + dir
              + ": set TMPDIR to a writable directory with room for a copy of the data");
    }
    return dir;
  }

  /** Creates a {@link ScratchDirectory} that is deleted when the command ends. */
  public Path scratchDirectory(Path parent) throws IOException {
    ScratchDirectory dir = ScratchDirectory.create(parent);
    atEnd(dir::close);
    return dir.path();
  }

  @Override
  public void close() {
    atEnd.forEach(Runnable::run);
  }
}
