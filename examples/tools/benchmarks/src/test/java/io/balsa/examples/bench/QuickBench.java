package io.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.kv.testkit.command.Commands;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Runs benchmarks with minimal settings. */
final class QuickBench {
  private QuickBench() {}

  /** Runs {@code bench} with the arguments and {@code --quick}. Returns the results. */
  static List<JsonObject> run(Path temporary, String... args) throws IOException {
    Path json = temporary.resolve("results.json");
    List<String> line = new ArrayList<>(Arrays.asList(args));
    line.add("--quick");
    line.add("--json=" + json);
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();

    int status =
        Commands.execute(
            new BenchMain(),
            new PrintWriter(out),
            new PrintWriter(err),
            line.toArray(String[]::new));

    assertThat(status).as("%s%s", out, err).isZero();
    return Files.readAllLines(json).stream()
        .map(text -> JsonParser.parseString(text).getAsJsonObject())
        .toList();
  }

  /** Returns whether the result has a positive number in this field. */
  static boolean positive(JsonObject line, String field) {
    return line.has(field) && line.get(field).getAsDouble() > 0;
  }
}
