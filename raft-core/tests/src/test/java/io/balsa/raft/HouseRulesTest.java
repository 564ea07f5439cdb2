package io.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LineMap;
import com.sun.source.tree.MethodTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import javax.tools.Diagnostic;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rules for the sources of all modules. The forbidden words are split here so that this file passes too. */
@Tag("slow")
final class HouseRulesTest {
  private static final int FILE_LINES_MAX = 800;
  private static final int METHOD_LINES_MAX = 70;

  /** The root directory of the repository. */
  static final Path ROOT = findRoot();

  /** The directories without sources. */
  private static final List<String> NOT_SOURCES = List.of("target", ".git", "node_modules");

  /** All source files, sorted. The directories are searched only once, because tests look up hundreds of files. */
  private static final List<Path> SOURCES = findSources();

  private static Path findRoot() {
    Path directory = Path.of("").toAbsolutePath();
    while (!Files.exists(directory.resolve("mvnw"))) {
      directory = directory.getParent();
      if (directory == null) {
        throw new IllegalStateException("no mvnw above " + Path.of("").toAbsolutePath());
      }
    }
    return directory;
  }

  /** Returns all source files with the suffix, sorted. */
  static List<Path> files(String suffix) {
    return SOURCES.stream().filter(file -> file.toString().endsWith(suffix)).toList();
  }

  private static List<Path> findSources() {
    List<Path> sources = new ArrayList<>();
    try {
      Files.walkFileTree(
          ROOT,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes ignored) {
              return NOT_SOURCES.stream().anyMatch(directory::endsWith)
                  ? FileVisitResult.SKIP_SUBTREE
                  : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes ignored) {
              sources.add(file);
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return sources.stream().sorted().toList();
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> findInJava(Pattern pattern) {
    List<String> found = new ArrayList<>();
    for (Path file : files(".java")) {
      List<String> lines = lines(file);
      for (int i = 0; i < lines.size(); i++) {
        if (pattern.matcher(lines.get(i)).find()) {
          found.add(ROOT.relativize(file) + ":" + (i + 1) + " " + lines.get(i).strip());
        }
      }
    }
    return found;
  }

  @Test
  void filesStayBelowLengthLimit() {
    assertThat(files(".java")).isNotEmpty();
    assertThat(files(".java"))
        .filteredOn(file -> lines(file).size() > FILE_LINES_MAX)
        .as("files of more than %d lines", FILE_LINES_MAX)
        .isEmpty();
  }

  /** Uses the compiler's parser, which finds every method however it is formatted. */
  @Test
  void methodsStayBelowLengthLimit() throws IOException {
    List<String> tooLong = new ArrayList<>();
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager sources = compiler.getStandardFileManager(null, null, null)) {
      JavacTask parser =
          (JavacTask)
              compiler.getTask(
                  null,
                  sources,
                  null,
                  List.of("-proc:none"),
                  null,
                  sources.getJavaFileObjectsFromPaths(files(".java")));
      SourcePositions positions = Trees.instance(parser).getSourcePositions();
      for (CompilationUnitTree file : parser.parse()) {
        tooLong.addAll(longMethods(file, positions));
      }
    }
    assertThat(tooLong).as("methods of more than %d lines", METHOD_LINES_MAX).isEmpty();
  }

  private static List<String> longMethods(CompilationUnitTree file, SourcePositions positions) {
    Path path = ROOT.relativize(Path.of(file.getSourceFile().toUri()));
    LineMap lines = file.getLineMap();
    List<String> found = new ArrayList<>();
    new TreeScanner<@Nullable Void, @Nullable Void>() {
      @Override
      public @Nullable Void visitMethod(MethodTree method, @Nullable Void unused) {
        long end = positions.getEndPosition(file, method);
        if (end != Diagnostic.NOPOS) { // a record's implicit constructor has no source position
          long start = lines.getLineNumber(positions.getStartPosition(file, method));
          long length = lines.getLineNumber(end) - start + 1;
          if (length > METHOD_LINES_MAX) {
            found.add(path + ":" + start + " has " + length + " lines");
          }
        }
        return super.visitMethod(method, unused);
      }
    }.scan(file, null);
    return found;
  }

  /** Applications with a module descriptor can't use two modules that contain the same package. */
  @Test
  void eachPackageIsInOneModule() {
    String folder = "/src/main/java/";
    Map<String, Set<String>> modules = new TreeMap<>();
    for (Path file : files(".java")) {
      String path = ROOT.relativize(file).toString();
      int at = path.indexOf(folder);
      if (at > 0 && path.lastIndexOf('/') >= at + folder.length()) {
        modules
            .computeIfAbsent(
                path.substring(at + folder.length(), path.lastIndexOf('/')),
                first -> new TreeSet<>())
            .add(path.substring(0, at));
      }
    }
    assertThat(modules).isNotEmpty();
    assertThat(modules.entrySet()).filteredOn(entry -> entry.getValue().size() > 1).isEmpty();
  }

  @Test
  void sourcesContainNoTaskMarkers() {
    assertThat(findInJava(Pattern.compile("\\b(TO" + "DO|FIX" + "ME|XX" + "X)\\b"))).isEmpty();
  }

  @Test
  void codeDoesNotSleep() {
    assertThat(
            findInJava(Pattern.compile("Thread\\." + "sleep\\(|TimeUnit\\.\\w+\\." + "sleep\\(")))
        .isEmpty();
  }

  @Test
  void noTestIsDisabled() {
    assertThat(findInJava(Pattern.compile("@Dis" + "abled\\b|@Ig" + "nore\\b"))).isEmpty();
  }

  /** Access to a mapped file that is unmapped concurrently crashes the JVM (trap D8). */
  @Test
  void mainCodeMapsNoFiles() {
    assertThat(
            findInJava(
                Pattern.compile(
                    "Mapped" + "ByteBuffer|FileChannel\\." + "MapMode|MapMode\\." + "READ")))
        .filteredOn(found -> found.contains("/src/main/"))
        .isEmpty();
  }

  @Test
  void noCatchBlockIsEmpty() {
    Pattern emptyCatch = Pattern.compile("catch \\([^)]*\\) \\{\\s*\\}");
    assertThat(files(".java"))
        .filteredOn(file -> emptyCatch.matcher(String.join("\n", lines(file))).find())
        .isEmpty();
  }
}
