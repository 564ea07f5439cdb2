package io.balsa.raft.testkit.zoo;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/** Compiles the edited sources of planted bugs in memory, against the class path. Thread-safe. */
public final class PatchCompiler {
  private static final JavaCompiler COMPILER =
      Objects.requireNonNull(
          ToolProvider.getSystemJavaCompiler(),
          "planted bugs need a JDK, because a JRE has no compiler");

  /** Shared by all compilations, because opening the jars takes longer than compiling a file. */
  private static final JavaFileManager FILES = COMPILER.getStandardFileManager(null, null, null);

  /** The annotations for static analysis, which a launcher's class path may lack. */
  private static final Pattern ANNOTATIONS =
      Pattern.compile(
          "import (org.jspecify|com.google.errorprone).*|@GuardedBy\\(.*?\\)"
              + "|@(Nullable|NonNull|CanIgnoreReturnValue|CheckReturnValue|FormatMethod|FormatString)\\b");

  private PatchCompiler() {}

  /**
   * Returns the class files by their binary names.
   *
   * @throws IllegalStateException if an edit doesn't apply or doesn't compile
   */
  public static synchronized Map<String, byte[]> compile(PlantedBug bug) {
    List<Source> sources = new ArrayList<>();
    bug.patchedSources()
        .forEach((file, text) ->
            sources.add(new Source(file, ANNOTATIONS.matcher(text).replaceAll(""))));
    Map<String, byte[]> classes = new TreeMap<>();
    JavaFileManager files =
        new ForwardingJavaFileManager<>(FILES) {
          @Override
          public JavaFileObject getJavaFileForOutput(
              Location location, String name, JavaFileObject.Kind kind, FileObject sibling) {
            return new Output(name, classes);
          }
        };
    StringWriter messages = new StringWriter();
    List<String> options = List.of("-nowarn", "-proc:none", "-g", "-parameters");
    if (!COMPILER.getTask(messages, files, null, options, null, sources).call()) {
      throw new IllegalStateException(bug.name() + " doesn't compile:\n" + messages);
    }
    return classes;
  }

  /** Writes the class files into a directory for the class path of another JVM, and returns the directory. */
  public static Path compileInto(Path dir, PlantedBug bug) {
    try {
      for (Map.Entry<String, byte[]> type : compile(bug).entrySet()) {
        Path file = dir.resolve(type.getKey().replace('.', '/') + ".class");
        Files.createDirectories(file.resolveSibling(""));
        Files.write(file, type.getValue());
      }
      return dir;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class Source extends SimpleJavaFileObject {
    private final String text;

    Source(String file, String text) {
      super(URI.create("patched:///" + file), Kind.SOURCE);
      this.text = text;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
      return text;
    }
  }

  private static final class Output extends SimpleJavaFileObject {
    private final String className;
    private final Map<String, byte[]> classes;

    Output(String className, Map<String, byte[]> classes) {
      super(URI.create("memory:///" + className), Kind.CLASS);
      this.className = className;
      this.classes = classes;
    }

    @Override
    public OutputStream openOutputStream() {
      return new ByteArrayOutputStream() {
        @Override
        public void close() {
          classes.put(className, toByteArray());
        }
      };
    }
  }
}
