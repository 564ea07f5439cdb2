package io.balsa.examples.bench.raft;

import io.balsa.kv.testkit.process.HarnessException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A measured combination of library and log store. */
enum Contender {
  BALSA_FILE("balsa, file log", "", ""),
  BALSA_ROCKSDB("balsa, rocksdb", "", ""),
  SOFAJRAFT("sofajraft", "sofajraft", "jraft-core"),
  RATIS("ratis", "ratis", "ratis-server");

  private static final Pattern TRIAL_NEEDS =
      Pattern.compile("(examples-[a-z]+|balsa-kv-testkit|HdrHistogram|gson)-[0-9].*[.]jar");

  private final String label;
  private final String directory;
  private final String artifact;

  Contender(String label, String directory, String artifact) {
    this.label = label;
    this.directory = directory;
    this.artifact = artifact;
  }

  /** Returns the name used on the command line. */
  String option() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static Contender of(String option) {
    List<String> options = Stream.of(values()).map(Contender::option).toList();
    if (!options.contains(option)) {
      throw new HarnessException("unknown system " + option + "; known systems: " + options);
    }
    return values()[options.indexOf(option)];
  }

  boolean isPeer() {
    return !directory.isEmpty();
  }

  /** Returns the display name, followed by the version for libraries other than Balsa. */
  String title(Path dist) {
    return isPeer() ? label + " " + version(dist) : label;
  }

  private String version(Path dist) {
    Path peers = dist.resolve("peers").resolve(directory);
    try (Stream<Path> jars = Files.list(peers)) {
      return jars.map(jar -> jar.getFileName().toString())
          .filter(jar -> jar.matches(artifact + "-[0-9].*[.]jar"))
          .map(jar -> jar.substring(artifact.length() + 1, jar.length() - ".jar".length()))
          .findFirst()
          .orElseThrow(() -> new HarnessException(artifact + " not found in " + peers));
    } catch (IOException e) {
      throw new HarnessException("can't read " + peers + ": run ./mvnw package first", e);
    }
  }

  /** Returns the class path, which excludes Balsa if another library is measured. */
  List<String> classPath(Path dist) {
    Path lib = dist.resolve("lib");
    if (!isPeer()) {
      return List.of(lib + "/*");
    }
    List<String> classPath = new ArrayList<>();
    classPath.add(dist.resolve("peers").resolve(directory) + "/*");
    try (Stream<Path> jars = Files.list(lib)) {
      jars.filter(jar -> TRIAL_NEEDS.matcher(jar.getFileName().toString()).matches())
          .forEach(jar -> classPath.add(jar.toString()));
    } catch (IOException e) {
      throw new HarnessException("can't read " + lib + ": run ./mvnw package first", e);
    }
    return classPath;
  }
}
