package io.balsa.examples.etcdtests;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** A file with the results of a run: one JSON object per line, written as soon as the test has ended. */
final class ResultFile implements AutoCloseable {
  private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();

  private final Writer writer;

  /** Creates or replaces the file. */
  ResultFile(Path file) {
    try {
      writer = Files.newBufferedWriter(file);
    } catch (IOException e) {
      throw new HarnessException("can't write " + file + ": " + e, e);
    }
  }

  /** Returns the results in a file, by the tests' ids. */
  static Map<String, TestResult> read(Path file) {
    Map<String, TestResult> results = new LinkedHashMap<>();
    try {
      for (String line : Files.readAllLines(file)) {
        TestResult result = GSON.fromJson(line, TestResult.class);
        results.put(result.id(), result);
      }
      return results;
    } catch (IOException e) {
      throw new HarnessException("can't read " + file + ": " + e, e);
    } catch (JsonParseException | NullPointerException e) {
      throw new HarnessException(file + " wasn't written by --json", e);
    }
  }

  void add(TestResult result) {
    try {
      writer.write(GSON.toJson(result) + "\n");
      writer.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    try {
      writer.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
