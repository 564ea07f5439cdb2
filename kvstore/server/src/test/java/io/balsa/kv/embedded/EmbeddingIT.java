package io.balsa.kv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an application gets if it depends on {@code balsa-kv} (decision 23). */
@Tag("slow")
final class EmbeddingIT {
  private static final int JARS_MAX = 60;
  private static final long BYTES_MAX = 35_000_000;

  /**
   * The number of jars that applications get but this test doesn't see: the annotations of JSpecify and Error Prone, which have
   * the scope "provided" in this build.
   */
  private static final int HIDDEN_JARS = 2;

  static final class Application {
    public static void main(String[] args) throws IOException {
      try (EmbeddedStore store = EmbeddedStore.builder().flags("--metrics=extensive").start()) {
        store.client().put("greeting", "hello").join();
        System.out.println(store.client().get("greeting").join().orElseThrow().text());
        try (InputStream metrics =
            store.endpoints().get(0).resolve("/metrics").toURL().openStream()) {
          metrics.transferTo(System.out);
        }
      }
      EmbeddedStore.builder()
          .flags("--auto-tls", "--listen-metrics-urls=https://127.0.0.1:0")
          .start()
          .close();
      System.out.println("started with TLS");
    }
  }

  @Test
  void jarsForOnePlatformAreFewAndSmall() throws Exception {
    long bytes = 0;
    for (Path jar : jars()) {
      bytes += Files.size(jar) - bytesForOtherPlatforms(jar);
    }
    assertThat(jars()).hasSizeLessThanOrEqualTo(JARS_MAX - HIDDEN_JARS);
    assertThat(bytes).isLessThanOrEqualTo(BYTES_MAX);
  }

  @Test
  void librariesOfTheProgramsAreAbsent() throws Exception {
    assertThat(jars())
        .map(jar -> jar.getFileName().toString())
        .noneMatch(name -> name.matches("(logback|picocli|opentelemetry|snakeyaml|aws|junit).*"))
        .noneMatch(name -> name.matches("balsa-raft-(server|objects).*"));
  }

  @Test
  void applicationRunsWithTheseJarsAlone(@TempDir Path dir) throws Exception {
    String classPath =
        Stream.concat(jars().stream(), Stream.of(locationOf(Application.class)))
            .map(Path::toString)
            .collect(Collectors.joining(File.pathSeparator));
    Path output = dir.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                Application.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("the application ends").isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(output)
        .content()
        .contains("No SLF4J providers", "hello", "etcd_server_has_leader 1", "started with TLS");
  }

  private static List<Path> jars() throws Exception {
    String[] libraries =
        Files.readString(Path.of("target/embedded-class-path")).split(File.pathSeparator);
    return Stream.concat(
            Stream.of(locationOf(EmbeddedStore.class)), Stream.of(libraries).map(Path::of))
        .toList();
  }

  /** Returns the size of the libraries that docs/store/embedded.md deletes from RocksDB's jar. */
  private static long bytesForOtherPlatforms(Path jar) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      return zip.stream()
          .filter(entry -> entry.getName().matches("librocksdbjni-(?!linux64[.]so).*"))
          .mapToLong(ZipEntry::getCompressedSize)
          .sum();
    }
  }

  private static Path locationOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }
}
