package io.balsa.kv.server;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One page of a headless Chromium, controlled through the DevTools protocol. Not thread-safe. */
final class Browser implements AutoCloseable {
  private static final Pattern LISTENING = Pattern.compile("DevTools listening on ws://([^/]+)/.*");
  private static final int TIMEOUT_SECONDS = 20;

  private final Process process;
  private final BlockingQueue<String> messages = new LinkedBlockingQueue<>();
  private final WebSocket page;
  private int lastId;

  /** Returns the program in the system property {@code balsa.test.chromium} or, without it, on the PATH. */
  static Optional<Path> find() {
    String set = System.getProperty("balsa.test.chromium");
    if (set != null) {
      return Optional.of(Path.of(set));
    }
    return Optional.ofNullable(System.getenv("PATH")).stream()
        .flatMap(path -> Stream.of(path.split(File.pathSeparator)))
        .flatMap(folder ->
            Stream.of("chromium", "chromium-browser", "google-chrome")
                .map(name -> Path.of(folder, name)))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /** @param trusted the certificates of the servers that use TLS */
  Browser(Path program, Path profile, List<X509Certificate> trusted) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                program.toString(),
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--window-size=1280,900",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile));
    if ("root".equals(System.getProperty("user.name"))) {
      command.add("--no-sandbox"); // Chromium refuses to start as root with its sandbox.
    }
    List<String> keys = new ArrayList<>();
    for (X509Certificate certificate : trusted) {
      byte[] key = certificate.getPublicKey().getEncoded();
      keys.add(
          Base64.getEncoder().encodeToString(MessageDigest.getInstance("SHA-256").digest(key)));
    }
    command.add("--ignore-certificate-errors-spki-list=" + String.join(",", keys));
    command.add("about:blank");
    process = new ProcessBuilder(command).redirectErrorStream(true).start();
    HttpClient http = HttpClient.newHttpClient();
    String targets =
        http.send(
                HttpRequest.newBuilder(URI.create("http://" + awaitAddress() + "/json/list"))
                    .build(),
                HttpResponse.BodyHandlers.ofString())
            .body();
    String address =
        JsonParser.parseString(targets).getAsJsonArray().asList().stream()
            .map(target -> target.getAsJsonObject())
            .filter(target -> target.get("type").getAsString().equals("page"))
            .map(target -> target.get("webSocketDebuggerUrl").getAsString())
            .findFirst()
            .orElseThrow();
    page =
        http.newWebSocketBuilder()
            .buildAsync(URI.create(address), new Messages())
            .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Reads the browser's output until it names its port, and then discards the rest. */
  private String awaitAddress() throws IOException {
    BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      Matcher listening = LISTENING.matcher(line);
      if (listening.matches()) {
        Thread rest = new Thread(() -> output.lines().forEach(ignored -> {}), "chromium-output");
        rest.setDaemon(true);
        rest.start();
        return listening.group(1);
      }
    }
    throw new IOException("Chromium has ended without opening its port");
  }

  private final class Messages implements WebSocket.Listener {
    private final StringBuilder message = new StringBuilder();

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
      message.append(part);
      if (last) {
        messages.add(message.toString());
        message.setLength(0);
      }
      socket.request(1);
      return null;
    }
  }

  private JsonObject call(String method, JsonObject parameters) throws Exception {
    JsonObject request = new JsonObject();
    request.addProperty("id", ++lastId);
    request.addProperty("method", method);
    request.add("params", parameters);
    page.sendText(request.toString(), true).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    while (true) {
      String message = messages.poll(2 * TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (message == null) {
        throw new AssertionError("no answer from Chromium to " + request);
      }
      JsonObject response = JsonParser.parseString(message).getAsJsonObject();
      if (response.has("id") && response.get("id").getAsInt() == lastId) {
        return response;
      }
    }
  }

  /** Opens a page, also if only the part after the # differs from the current one. */
  void open(String url) throws Exception {
    JsonObject parameters = new JsonObject();
    parameters.addProperty("url", "about:blank");
    call("Page.navigate", parameters);
    parameters.addProperty("url", url);
    call("Page.navigate", parameters);
    await("document.readyState === 'complete' && location.protocol !== 'about:'");
  }

  /** Sets the width of the page in pixels; 0 restores it. */
  void resize(int width) throws Exception {
    String metrics = "{width: %d, height: 0, deviceScaleFactor: 0, mobile: false}".formatted(width);
    call("Emulation.setDeviceMetricsOverride", JsonParser.parseString(metrics).getAsJsonObject());
    await(width == 0 ? "innerWidth > 1000" : "innerWidth === " + width);
  }

  /** Runs statements in the page. */
  void run(String script) throws Exception {
    evaluate("(() => {" + script + "})()");
  }

  /** Waits until the page contains a text, ignoring differences in white space. */
  void awaitText(String text) throws Exception {
    await("document.body.innerText.replace(/\\s+/g, ' ').includes(" + quote(text) + ")");
  }

  /** Waits until an expression is true, and fails with the page's text otherwise. */
  void await(String condition) throws Exception {
    evaluate(
        """
        new Promise((resolve, reject) => {
          const end = performance.now() + %d000;
          const look = () => {
            if (%s) {
              resolve(true);
            } else if (performance.now() > end) {
              reject(new Error(document.body.innerText));
            } else {
              setTimeout(look, 20);
            }
          };
          look();
        })
        """
            .formatted(TIMEOUT_SECONDS, condition));
  }

  /** Waits for an enabled button or link with this text, in an open dialog if there is one, and clicks it. */
  void click(String text) throws Exception {
    String target =
        "[...(document.querySelector('dialog') ?? document).querySelectorAll('button:enabled, a')]"
            + ".find(one => one.innerText.replace(/\\s+/g, ' ').trim() === "
            + quote(text)
            + ")";
    await(target);
    run(target + ".click()");
  }

  /** Fills in a field of a form. */
  void fill(String name, String value) throws Exception {
    String field = "document.querySelector('[name=\"" + name + "\"]')";
    await(field);
    run(field + ".value = " + quote(value));
  }

  private static String quote(String text) {
    return new JsonPrimitive(text).toString();
  }

  private void evaluate(String expression) throws Exception {
    JsonObject parameters = new JsonObject();
    parameters.addProperty("expression", expression);
    parameters.addProperty("awaitPromise", true);
    JsonObject response = call("Runtime.evaluate", parameters);
    if (response.has("error") || response.getAsJsonObject("result").has("exceptionDetails")) {
      throw new AssertionError(expression + " failed: " + response);
    }
  }

  @Override
  public void close() throws Exception {
    page.abort();
    List<ProcessHandle> children = process.descendants().toList();
    process.destroy();
    if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      process.destroyForcibly();
    }
    // End all child processes, because they may write to the profile, which the test is about to
    // delete.
    for (ProcessHandle child : children) {
      child.destroyForcibly();
      child.onExit().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }
}
