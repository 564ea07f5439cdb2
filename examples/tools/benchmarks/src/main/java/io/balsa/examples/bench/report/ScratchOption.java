package io.balsa.examples.bench.report;

import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --dir}: a directory on the disk to measure. */
public final class ScratchOption {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "A directory on the disk to measure. Its logs are deleted afterwards (default: a temporary directory).")
  private @Nullable Path dir;

  /** Returns a directory for one benchmark. The caller must delete it. */
  public Path directory(String bench) {
    return dir == null ? Trees.temporary("balsa-" + bench + "-") : dir.resolve(bench);
  }
}
