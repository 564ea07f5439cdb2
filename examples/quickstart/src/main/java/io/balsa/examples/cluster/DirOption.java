package io.balsa.examples.cluster;

import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --dir}, which selects the cluster. */
final class DirOption {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "The directory of the cluster's state, data and logs (default: .balsa/cluster).")
  private @Nullable Path directory;

  Path path() {
    Path dir =
        Optional.ofNullable(directory)
            .orElseGet(() -> Trees.repository().resolve(".balsa").resolve("cluster"));
    return dir.toAbsolutePath().normalize();
  }
}
