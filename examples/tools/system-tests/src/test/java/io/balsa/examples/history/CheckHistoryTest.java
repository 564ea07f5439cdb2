package io.balsa.examples.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.command.Commands;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Output and exit codes of {@code examples/bin/check-history}. */
@Tag("slow")
final class CheckHistoryTest {
  private static final String WRITE =
      """
      {:process 0, :type :invoke, :f :write, :value 1}
      {:process 0, :type :ok, :f :write, :value 1}
      """;

  @TempDir private Path directory = Path.of("");

  private record Result(int code, String out, String err) {}

  private static Result run(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code =
        Commands.execute(new CheckHistoryMain(), new PrintWriter(out), new PrintWriter(err), args);
    return new Result(code, out.toString(), err.toString());
  }

  private String file(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  private static String read(String value) {
    return "{:process 1, :type :invoke, :f :read, :value nil}\n{:process 1, :type :ok, :f :read, :value "
        + value
        + "}\n";
  }

  @Test
  void printsVerdictForEachFile() throws IOException {
    String valid = file("valid.edn", WRITE + read("1"));
    String invalid = file("invalid.edn", WRITE + read("2"));
    Result all = run("--model", "register", valid, valid);
    assertThat(all).isEqualTo(new Result(0, valid + "\tvalid\n" + valid + "\tvalid\n", ""));
    Result some = run("--model", "register", valid, invalid);
    assertThat(some.code()).isEqualTo(1);
    assertThat(some.out()).isEqualTo(valid + "\tvalid\n" + invalid + "\tinvalid\n");
    assertThat(some.err()).contains("the first 4 events", "read 2", "lines 3-4");
  }

  @Test
  void timeoutGivesUnknown() throws IOException {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < 2_000; i++) {
      text.append("{:process ")
          .append(i + 2) // the reader below is 1
          .append(", :type :invoke, :f :write, :value ")
          .append(i % 40)
          .append("}\n");
    }
    text.append(read("41"));
    for (int i = 0; i < 40; i++) {
      text.append(read(Integer.toString(i)));
    }
    String file = file("long.edn", text.toString());
    Result result = run("--model", "register", "--timeout", "0.001", file);
    assertThat(result.out()).isEqualTo(file + "\tunknown\n");
    assertThat(result.code()).isEqualTo(2);
  }

  @Test
  void reportsUnreadableFilesWithLineNumber() throws IOException {
    String valid = file("valid.edn", WRITE);
    String broken = file("broken.edn", WRITE + "{:process 0, :type :ok, :f :write, :value 1}\n");
    Result result = run("--model", "register", broken, valid, directory + "/none.edn");
    assertThat(result.code()).isEqualTo(3);
    assertThat(result.out()).isEqualTo(valid + "\tvalid\n");
    assertThat(result.err())
        .contains(broken + ":3: process 0 completes :write, but has no open invocation")
        .contains("/none.edn: no such file");
  }

  @Test
  void supportsInitialValuesAndIndependentKeys() throws IOException {
    String file = file("history.edn", read("7"));
    assertThat(run("--model", "register", file).code()).isEqualTo(1);
    assertThat(run("--model", "register", "--initial", "7", file).code()).isZero();
    String keyed =
        file(
            "keyed.edn",
            """
            {:process 0, :type :invoke, :f :write, :value [:x 1]}
            {:process 0, :type :ok, :f :write, :value [:x 1]}
            {:process 1, :type :invoke, :f :read, :value [:y nil]}
            {:process 1, :type :ok, :f :read, :value [:y nil]}
            """);
    assertThat(run("--model", "register", "--independent", keyed).code()).isZero();
    assertThat(run("--model", "register", "--independent", file).code()).isEqualTo(3);
  }

  @Test
  void writesSelfContainedReport() throws IOException {
    String invalid = file("invalid.edn", WRITE + read("2"));
    Path pages = directory.resolve("pages");
    assertThat(run("--model", "register", "--report", pages.toString(), invalid, invalid).code())
        .isEqualTo(1);
    String page = Files.readString(pages.resolve("invalid.edn.html"));
    assertThat(page)
        .startsWith("<!DOCTYPE html>")
        .contains("<svg", "read 2")
        .doesNotContain("src=", "href=");
    assertThat(pages.resolve("invalid.edn-2.html")).exists();
  }

  @Test
  void wrongUsageExitsWith64() {
    assertThat(run("--model", "queue", "x.edn").code()).isEqualTo(64);
    assertThat(run("--model", "mutex", "--initial", "1", "x.edn").code()).isEqualTo(64);
    assertThat(run("--model", "register").code()).isEqualTo(64);
    assertThat(run("--help").out()).contains("--independent", "--timeout", "--report");
  }
}
