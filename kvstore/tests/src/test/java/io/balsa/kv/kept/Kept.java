package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * One part of the data that a release has written, such as {@code kept/0.1/store}. It never changes: if a test
 * fails, fix the code, not the data. With {@code -Dkept.record=RELEASE}, each test class first records its part of a new release
 * from the current build.
 */
record Kept(Path dir) {
  static final Path ROOT = Path.of("src/test/resources/kept");

  /** The SHA-256 of each release's folder, which {@link KeptFilesTest} checks. An entry never changes. 0.1 is commit 5d9801118. */
  static final Map<String, String> CHECKSUMS =
      Map.of("0.1", "f3d368f7874bda9bec6a6401c57fcae1bde553642337416a54e0bd9a3eae37ee");

  /** Files that no start needs. RocksDB's own log contains paths. */
  private static final Pattern DISPENSABLE = Pattern.compile("LOG|LOG\\.old\\..*|OPTIONS-.*");

  /** The property of a table file in which RocksDB names the host. */
  private static final Pattern HOST_NAME = Pattern.compile("host\\.identity(?!localhost)");

  interface Recorder {
    void record(Kept kept, Path scratch) throws Exception;
  }

  /** Returns this part of each release that has it. */
  static List<Kept> ofAllReleases(String part) throws IOException {
    try (Stream<Path> releases = Files.list(ROOT)) {
      return releases
          .sorted()
          .map(release -> release.resolve(part))
          .filter(Files::exists)
          .map(Kept::new)
          .toList();
    }
  }

  /** Records a part if {@code kept.record} names a release. Leaves nothing if the recorder fails. */
  static void recordIfAsked(String part, Path scratch, Recorder recorder) throws Exception {
    String release = System.getProperty("kept.record", "");
    if (release.isEmpty()) {
      return;
    }
    assertThat(release).as("kept.record").matches("\\d+(\\.\\d+)+");
    assertThat(CHECKSUMS).as("only a new release can be recorded").doesNotContainKey(release);
    Path target = ROOT.resolve(release).resolve(part);
    assertThat(target).as("the data of a release is recorded only once").doesNotExist();
    Path recorded = Files.createDirectory(scratch.resolve("recorded"));
    recorder.record(new Kept(recorded), scratch);
    Files.createDirectories(ROOT.resolve(release));
    Trees.copy(recorded, target);
  }

  void write(String name, List<String> lines) throws IOException {
    Files.writeString(dir.resolve(name + ".txt"), String.join("\n", lines) + "\n");
  }

  List<String> read(String name) throws IOException {
    return Files.readAllLines(dir.resolve(name + ".txt"));
  }

  /**
   * Compares observations with the recorded ones. The first word of a line is its topic. Topics that the release hasn't recorded
   * are skipped, so a test can gain new ones.
   */
  void assertObserved(String name, List<String> observed, String... ignoredTopics)
      throws IOException {
    List<String> expected = new ArrayList<>(read(name));
    expected.removeIf(line -> List.of(ignoredTopics).contains(topic(line)));
    List<String> topics = expected.stream().map(Kept::topic).toList();
    assertThat(observed.stream().filter(line -> topics.contains(topic(line))))
        .as("%s of %s", name, this)
        .isNotEmpty()
        .containsExactlyElementsOf(expected);
  }

  private static String topic(String line) {
    return line.substring(0, line.indexOf(' '));
  }

  /** Keeps the files of a directory. If they are open but idle, the copy is the directory after a kill. */
  void zip(String name, Path source) throws IOException {
    try (ZipOutputStream zip =
            new ZipOutputStream(Files.newOutputStream(dir.resolve(name + ".zip")));
        Stream<Path> files = Files.walk(source)) {
      for (Path file : files.skip(1).sorted().toList()) {
        String entry = source.relativize(file).toString();
        if (Files.isDirectory(file)) {
          zip.putNextEntry(new ZipEntry(entry + "/"));
        } else if (!DISPENSABLE.matcher(file.getFileName().toString()).matches()) {
          zip.putNextEntry(new ZipEntry(entry));
          zip.write(anonymousContent(file, source));
        }
      }
    }
  }

  private static byte[] anonymousContent(Path file, Path source) throws IOException {
    byte[] content = Files.readAllBytes(file);
    String text = new String(content, StandardCharsets.ISO_8859_1);
    assertThat(text.contains(source.resolveSibling("").toString()))
        .as("%s contains a path of this machine", file)
        .isFalse();
    assertThat(HOST_NAME.matcher(text).find())
        .as("%s names this host. Record in: unshare -ru sh -c 'hostname localhost && …'", file)
        .isFalse();
    return content;
  }

  /** Copies kept files into a new directory, and returns it. */
  Path unzip(String name, Path parent) throws IOException {
    Path target = parent.resolve(name);
    try (FileSystem zip = FileSystems.newFileSystem(dir.resolve(name + ".zip"));
        Stream<Path> files = Files.walk(zip.getPath("/"))) {
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(file.toString().substring(1)));
      }
    }
    return target;
  }

  @Override
  public String toString() {
    return String.valueOf(dir.resolveSibling("").getFileName());
  }
}
