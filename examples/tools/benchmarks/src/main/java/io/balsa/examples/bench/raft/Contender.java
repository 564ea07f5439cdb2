package io.balsa.examples.bench.raft;

import io.balsa.kv.testkit.process.HarnessException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A measured system. */
enum Contender {
  BALSA("Balsa", ""),
  BALSA_NO_DIGESTS("Balsa, no digests", ""),
  ZOOKEEPER("ZooKeeper", "zookeeper"),
  RATIS("Ratis", "ratis-server"),
  BALSA_OBJECTS("Balsa, objects", "");

  private final String label;
  private final String artifact;

  Contender(String label, String artifact) {
    this.label = label;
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
    return !artifact.isEmpty();
  }

  /**
   * Returns the system whose JVM runs this system. Balsa with and without digests share a JVM, because two JVMs compile the same
   * code differently, which would hide the cost of the digests.
   */
  Contender host() {
    return this == BALSA_NO_DIGESTS ? BALSA : this;
  }

  /**
   * Returns whether the system takes part in the benchmark of events. Ratis has no events. Only one variant of Balsa takes part,
   * because the idle subscribers of a second one would take CPU time from ZooKeeper's rounds.
   */
  boolean hasEvents() {
    return this == BALSA || this == ZOOKEEPER;
  }

  /** Returns the display name, followed by the version for libraries other than Balsa. */
  String title(Path dist) {
    return isPeer() ? label + " " + version(dist) : label;
  }

  private String version(Path dist) {
    Path peers = dist.resolve("peers");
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

  List<String> classPath(Path dist) {
    String lib = dist.resolve("lib") + "/*";
    return isPeer() ? List.of(dist.resolve("peers") + "/*", lib) : List.of(lib);
  }
}
