package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;

/** The result of running {@code balsactl} in this JVM. */
public record Ctl(int exitCode, String out, String err) {

  /** Runs a command without checking its exit code. */
  public static Ctl run(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code = BalsaCtl.execute(new PrintWriter(out, true), new PrintWriter(err, true), args);
    return new Ctl(code, out.toString(), err.toString());
  }

  /** Runs a command with a standard input and environment variables. */
  public static Ctl run(InputStream in, Map<String, String> environment, List<String> args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code =
        BalsaCtl.execute(
            in, environment, new PrintWriter(out, true), new PrintWriter(err, true), args);
    return new Ctl(code, out.toString(), err.toString());
  }

  /** Starts a command that runs until it is interrupted, and prints to this writer. */
  public static Thread start(InputStream in, StringWriter out, String... args) {
    PrintWriter printer = new PrintWriter(out, true);
    Thread thread =
        new Thread(
            () -> BalsaCtl.execute(in, Map.of(), printer, printer, List.of(args)), "balsactl");
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  /** Runs a command and asserts that it succeeds. */
  public static Ctl expectSuccess(String... args) {
    Ctl result = run(args);
    assertThat(result.exitCode()).as("%s", result).isZero();
    return result;
  }

  /** Runs a command and asserts that it fails with one line on stderr that contains the message. */
  public static Ctl expectFailure(String message, String... args) {
    Ctl result = run(args);
    assertThat(result.exitCode()).as("%s", result).isEqualTo(1);
    assertThat(result.err()).contains(message).startsWith("balsactl: ").hasLineCount(1);
    return result;
  }

  /** Returns the output as a JSON object. */
  public JsonObject json() {
    return JsonParser.parseString(out).getAsJsonObject();
  }
}
