package io.balsa.examples.simulate;

import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;

/** The seed that has last detected each planted bug, in a file of properties or only in memory. */
final class SeedCache {
  private final Optional<Path> file;
  private final Properties seeds = new Properties();

  SeedCache(Optional<Path> file) {
    this.file = file.map(Path::toAbsolutePath);
    file.filter(Files::exists)
        .ifPresent(path ->
            Trees.unchecked(() -> {
              seeds.load(new StringReader(Files.readString(path)));
              return seeds;
            }));
  }

  /** Ignores a line that isn't a seed, because the search doesn't need it. */
  Optional<Long> seedOf(PlantedBug bug) {
    return Optional.ofNullable(seeds.getProperty(bug.name()))
        .filter(text -> text.matches("\\d{1,18}"))
        .map(Long::valueOf);
  }

  /** Writes the file at once, so that an interrupted search keeps what it has found. */
  void record(PlantedBug bug, long seed) {
    seeds.setProperty(bug.name(), Long.toString(seed));
    file.ifPresent(path ->
        Trees.unchecked(() -> {
          StringWriter text = new StringWriter();
          seeds.store(text, null);
          return Trees.replace(path, text.toString());
        }));
  }
}
