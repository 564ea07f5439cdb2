package io.balsa.examples.chaos.cluster;

import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.testkit.zoo.PatchCompiler;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;

/** Builds the server with edits of its sources. The edited classes precede the regular jars on the class path. Stateless. */
public final class PatchedServer {
  /** The option {@code -cp} overrides the class path that the regular script sets. */
  private static final String LAUNCHER =
      """
      #!/bin/sh
      JAVA_OPTS="${JAVA_OPTS:-} -cp %s:%s/*" exec '%s' "$@"
      """;

  private PatchedServer() {}

  /** Compiles the edits into the directory, and writes scripts for the server and for {@code balsactl} next to them. */
  public static ServerProgram build(PlantedBug edits, Path dir) {
    Path classes = PatchCompiler.compileInto(dir.resolve("classes"), edits).toAbsolutePath();
    ServerProgram regular = ServerProgram.balsa();
    writeLauncher(regular.tool(), classes);
    return new ServerProgram(
        List.of(writeLauncher(regular.executable(), classes).toString()), Map.of());
  }

  private static Path writeLauncher(Path regular, Path classes) {
    Path jars = regular.resolveSibling("../lib").normalize();
    Path script = classes.resolveSibling(regular.getFileName());
    Trees.replace(script, LAUNCHER.formatted(classes, jars, regular));
    return Trees.unchecked(
        () -> Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------")));
  }
}
