package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.ctl.child.ChildProgram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The options that {@code bin/balsa} and {@code bin/balsactl} pass to the JVM. */
final class LauncherOptionsTest {
  private static final String NO_OPTIMIZING_COMPILER = "-XX:TieredStopAtLevel=1";

  @TempDir private Path dir;

  @Test
  void installationDirectoryMayContainSpaces() throws IOException {
    Path home = dir.resolve("my programs");
    install(home);
    Path cache = Files.createFile(home.resolve("lib/balsa.aot"));

    assertThat(jvmArguments(home.resolve("bin/balsa"), "--name=n1"))
        .contains("-XX:AOTCache=" + cache)
        .endsWith("io.balsa.kv.daemon.BalsaMain", "--name=n1");
  }

  @Test
  void onlyTheSmallestMembersLackTheOptimizingCompiler() throws IOException {
    install(dir);
    Path server = dir.resolve("bin/balsa");
    assertThat(jvmArguments(server)).noneMatch(option -> option.contains("TieredStopAtLevel"));
    assertThat(jvmArguments(Map.of("BALSA_HEAP", "32m"), server)).contains(NO_OPTIMIZING_COMPILER);
    assertThat(jvmArguments(Map.of("BALSA_HEAP", "32M"), server)).contains(NO_OPTIMIZING_COMPILER);
  }

  @Test
  void chosenCompilerReplacesTheDefault() throws IOException {
    install(dir);
    assertThat(jvmArguments(Map.of("JAVA_OPTS", NO_OPTIMIZING_COMPILER), dir.resolve("bin/balsa")))
        .contains(NO_OPTIMIZING_COMPILER, "-XX:-AOTReplayTraining")
        .noneMatch(option -> option.contains("ProfileDelayFactor"));
  }

  @Test
  void chosenCollectorReplacesTheDefault() throws IOException {
    install(dir);
    Path server = dir.resolve("bin/balsa");

    assertThat(jvmArguments(server)).contains("-XX:+UseSerialGC");
    assertThat(jvmArguments(Map.of("JAVA_OPTS", "-XX:+UseG1GC"), server))
        .contains("-XX:+UseG1GC")
        .doesNotContain("-XX:+UseSerialGC", "-XX:MaxNewSize=32m", "-Xms18m");
  }

  /** OpenJDK 25.0.2 repeats the tier that an AOT cache has recorded for a method. Tier 1 has no counters, so C2 never gets such a method. */
  @Test
  void trainingCompilesAtTierTwo() throws IOException {
    install(dir);
    for (String script : List.of("bin/balsa", "bin/balsactl")) {
      assertThat(jvmArguments(Map.of("BALSA_TRAINING", "out"), dir.resolve(script)))
          .contains("-XX:TieredStopAtLevel=2")
          .doesNotContain(NO_OPTIMIZING_COMPILER);
    }
  }

  /** Without the optimizing JIT compiler, hashing a large snapshot takes three times as much CPU time. */
  @Test
  void onlySnapshotCommandsUseTheOptimizingCompiler() throws IOException {
    install(dir);
    Path tool = dir.resolve("bin/balsactl");
    assertThat(jvmArguments(tool, "get", "key")).contains(NO_OPTIMIZING_COMPILER);
    assertThat(jvmArguments(tool, "--debug", "snapshot", "restore", "file"))
        .doesNotContain(NO_OPTIMIZING_COMPILER)
        .endsWith("io.balsa.kv.ctl.BalsaCtl", "--debug", "snapshot", "restore", "file");
  }

  @Test
  void invalidHeapSizeIsRefusedWithAnExample() throws IOException {
    install(dir);
    for (String size : List.of("512MiB", "1Gi", "1.5g", "512", "m")) {
      assertThat(jvmArguments(Map.of("BALSA_HEAP", size), dir.resolve("bin/balsa")))
          .containsExactly(
              "balsa: BALSA_HEAP is " + size + ", but must be a size such as 512m or 2g");
    }
    assertThat(jvmArguments(Map.of("BALSA_HEAP", "2G"), dir.resolve("bin/balsa")))
        .contains("-Xmx2G");
  }

  @Test
  void olderJavaIsRefusedWithBothVersions() throws IOException {
    install(dir);
    Files.writeString(dir.resolve("runtime/release"), "JAVA_VERSION=\"21.0.9\"\n");

    for (String script : List.of("bin/balsa", "bin/balsa-prepare")) {
      assertThat(jvmArguments(dir.resolve(script)))
          .singleElement()
          .asString()
          .startsWith("balsa: Java 25 or newer is required")
          .endsWith("is version 21");
    }
  }

  @Test
  void preparationKeepsTheCacheAfterHelpOrUnknownArguments() throws IOException {
    install(dir);
    Path cache = Files.createFile(dir.resolve("lib/balsa.aot"));
    Path script = dir.resolve("bin/balsa-prepare");

    assertThat(jvmArguments(script, "--help")).startsWith("Usage: balsa-prepare [--native]");
    assertThat(jvmArguments(script, "--native", "now"))
        .containsExactly(
            "balsa-prepare: invalid arguments '--native now'; see balsa-prepare --help");
    assertThat(cache).exists();
  }

  @Test
  void programsOfLockAndWatchGetTheCallersVariables() throws IOException {
    install(dir);
    Files.writeString(dir.resolve("runtime/bin/java"), "#!/bin/sh\nenv -0 | tr '\\n\\0' ' \\n'\n");
    String scripts =
        Files.readString(dir.resolve("bin/balsa")) + Files.readString(dir.resolve("bin/balsactl"));
    Map<String, String> assigned = new TreeMap<>();
    Pattern.compile("(?:^|\\s)(\\w+)=|for (\\w+) in", Pattern.MULTILINE)
        .matcher(scripts)
        .results()
        .forEach(name -> assigned.put(name.group(name.group(1) == null ? 2 : 1), "C"));
    assigned.keySet().removeIf(name -> name.matches("IFS|BALSA_(CHANGED|DESCRIPTORS|VARIABLE)"));

    for (Map<String, String> given : List.of(assigned, Map.<String, String>of())) {
      Map<String, String> passed = new TreeMap<>();
      for (String line : jvmArguments(given, dir.resolve("bin/balsactl"), "lock", "l", "env")) {
        passed.put(line.split("=", 2)[0], line.substring(line.indexOf('=') + 1));
      }
      Map<String, String> restored = ChildProgram.beforeLauncher(passed);
      assertThat(restored).containsAllEntriesOf(given);
      assertThat(restored.containsKey("BALSA_MAIN")).isEqualTo(!given.isEmpty());
      assertThat(restored.keySet()).noneMatch(name -> name.matches("BALSA_(SAVED|CHANGED).*"));
    }
  }

  /** Installs the scripts with a program in place of Java that prints its arguments. */
  private static void install(Path home) throws IOException {
    for (String directory : new String[] {"bin", "lib", "runtime/bin"}) {
      Files.createDirectories(home.resolve(directory));
    }
    for (String script : new String[] {"bin/balsa", "bin/balsactl", "bin/balsa-prepare"}) {
      Path installed =
          Files.copy(Path.of("../packaging/src/main/dist").resolve(script), home.resolve(script));
      assertThat(installed.toFile().setExecutable(true)).isTrue();
    }
    Files.writeString(home.resolve("runtime/release"), "JAVA_VERSION=\"25\"\n");
    printingProgram(home.resolve("runtime/bin/java"));
  }

  private static void printingProgram(Path file) throws IOException {
    Files.writeString(file, "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private static List<String> jvmArguments(Path script, String... arguments) throws IOException {
    return jvmArguments(Map.of(), script, arguments);
  }

  private static List<String> jvmArguments(
      Map<String, String> variables, Path script, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", script.toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder launcher = new ProcessBuilder(command).redirectErrorStream(true);
    launcher.environment().remove("JAVA_OPTS");
    launcher.environment().putAll(variables);
    Process launched = launcher.start();
    return new String(launched.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
        .lines()
        .toList();
  }
}
