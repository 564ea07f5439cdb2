package io.balsa.examples.simulate;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.RaftNode;
import io.balsa.raft.testkit.zoo.Agent;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.CoverageBuilder;
import org.jacoco.core.analysis.ICounter;
import org.jacoco.core.analysis.ISourceFileCoverage;
import org.jacoco.core.data.ExecutionDataStore;
import org.jacoco.core.instr.Instrumenter;
import org.jacoco.core.runtime.LoggerRuntime;
import org.jacoco.core.runtime.RuntimeData;
import org.jspecify.annotations.Nullable;

/** Measures with JaCoCo which lines of the library and of the store's engine this JVM runs. */
final class LineCoverage implements ClassFileTransformer {
  private final LoggerRuntime runtime = new LoggerRuntime();
  private final RuntimeData data = new RuntimeData();

  private LineCoverage() {}

  /** Instruments all classes of the project that aren't loaded yet. */
  static LineCoverage start() {
    Instrumentation agent =
        Agent.instrumentation()
            .orElseThrow(
                () -> new HarnessException("--coverage needs -Djdk.attach.allowAttachSelf=true"));
    LineCoverage coverage = new LineCoverage();
    try {
      coverage.runtime.startup(coverage.data);
    } catch (Exception e) {
      throw new HarnessException("can't start JaCoCo: " + e, e);
    }
    agent.addTransformer(coverage);
    return coverage;
  }

  @Override
  public byte @Nullable [] transform(
      ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] bytes) {
    boolean isMeasured =
        name.startsWith("io/balsa/") && !name.contains("/testkit/") && !name.contains("/simulat");
    try {
      return isMeasured ? new Instrumenter(runtime).instrument(bytes, name) : null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Prints the coverage of each package and module, and writes the numbers of the lines that never ran to a file. */
  void report(boolean withEngine, Path file, PrintWriter out) {
    try (PrintWriter uncovered = new PrintWriter(Files.newBufferedWriter(file))) {
      report("raft-core/core", RaftNode.class, out, uncovered);
      if (withEngine) {
        report("kvstore/engine", Engine.class, out, uncovered);
      }
    } catch (IOException | URISyntaxException e) {
      throw new HarnessException("can't write the coverage to " + file + ": " + e, e);
    }
  }

  private void report(String module, Class<?> member, PrintWriter out, PrintWriter uncovered)
      throws IOException, URISyntaxException {
    ExecutionDataStore executed = new ExecutionDataStore();
    data.collect(executed, session -> {}, false);
    CoverageBuilder builder = new CoverageBuilder();
    new Analyzer(executed, builder)
        .analyzeAll(new File(member.getProtectionDomain().getCodeSource().getLocation().toURI()));
    Path sources = Trees.repository().resolve(module + "/src/main/java");
    List<ISourceFileCoverage> files =
        builder.getSourceFiles().stream()
            .filter(file -> Files.exists(sources.resolve(path(file)))) // not generated
            .sorted(Comparator.comparing(LineCoverage::path))
            .toList();
    files.stream()
        .collect(
            Collectors.groupingBy(
                ISourceFileCoverage::getPackageName, TreeMap::new, Collectors.toList()))
        .forEach((name, ofPackage) -> out.println(summary(name, ofPackage)));
    out.println(summary(module, files));
    for (ISourceFileCoverage file : files) {
      List<Integer> lines =
          IntStream.rangeClosed(file.getFirstLine(), file.getLastLine())
              .filter(line -> file.getLine(line).getStatus() == ICounter.NOT_COVERED)
              .boxed()
              .toList();
      if (!lines.isEmpty()) {
        uncovered.println(path(file) + " " + lines);
      }
    }
  }

  private static String path(ISourceFileCoverage file) {
    return file.getPackageName() + "/" + file.getName();
  }

  private static String summary(String name, List<ISourceFileCoverage> files) {
    int covered = files.stream().mapToInt(file -> file.getLineCounter().getCoveredCount()).sum();
    int total = files.stream().mapToInt(file -> file.getLineCounter().getTotalCount()).sum();
    return "%-44s %5.1f %% of %d lines"
        .formatted(name, 100.0 * covered / Math.max(1, total), total);
  }
}
