package io.balsa.examples.kubernetes;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.kv.testkit.process.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/** An HTTP client of the API server and the other programs of a control plane. Thread-safe. */
final class ApiClient {
  private static final Gson GSON = new Gson();

  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private final HttpClient http;
  private final String server;

  /** @param server the URL of the API server */
  ApiClient(String server, SSLContext administrator) {
    this.server = server;
    // With HTTP/1.1, a stalled request doesn't delay others, because it has its own connection.
    this.http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .sslContext(administrator)
            .build();
  }

  /** Returns whether a GET request succeeds. */
  boolean isOk(String url) {
    return send(url).filter(response -> response.statusCode() == 200).isPresent();
  }

  /** Returns the body of the response to a GET request, or an empty text if there is no response. */
  String get(String url) {
    return send(url).map(HttpResponse::body).orElse("");
  }

  private Optional<HttpResponse<String>> send(String url) {
    HttpRequest request = HttpRequest.newBuilder(URI.create(url)).timeout(TIMEOUT).build();
    try {
      return Optional.of(
          Await.result(() -> http.send(request, HttpResponse.BodyHandlers.ofString())));
    } catch (IOException e) {
      return Optional.empty(); // The program isn't listening yet.
    }
  }

  /** Returns the first event of a watch, and disconnects. Empty if the watch ends without one. */
  Optional<String> firstEvent(String path, String resourceVersion) {
    String query =
        "?watch=1&timeoutSeconds=" + TIMEOUT.toSeconds() + "&resourceVersion=" + resourceVersion;
    HttpRequest request = HttpRequest.newBuilder(URI.create(server + path + query)).build();
    try (Stream<String> events =
        Await.result(() -> http.send(request, HttpResponse.BodyHandlers.ofLines())).body()) {
      return events.findFirst();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Changes an object by a merge patch. Throws unless the API server confirms it. */
  void patch(String path, Map<String, ?> json, Duration timeout) throws IOException {
    var _ = write("PATCH", path, "application/merge-patch+json", json, timeout);
  }

  /** Creates an object and returns it. Throws unless the API server confirms it. */
  JsonObject create(String path, Map<String, ?> json) throws IOException {
    return JsonParser.parseString(write("POST", path, "application/json", json, TIMEOUT))
        .getAsJsonObject();
  }

  private String write(
      String method, String path, String type, Map<String, ?> json, Duration timeout)
      throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server + path))
            .timeout(timeout)
            .header("Content-Type", type)
            .method(method, HttpRequest.BodyPublishers.ofString(GSON.toJson(json)))
            .build();
    var response = Await.result(() -> http.send(request, HttpResponse.BodyHandlers.ofString()));
    if (response.statusCode() / 100 != 2) {
      throw new IOException("HTTP " + response.statusCode());
    }
    return response.body();
  }
}
