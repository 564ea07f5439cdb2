package io.balsa.examples.readme;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** One bucket with the four requests that an archive needs. Provides credentials to this JVM until it is closed. */
final class FakeS3 implements AutoCloseable {
  private static final List<String> CREDENTIALS = List.of("aws.accessKeyId", "aws.secretAccessKey");

  final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  private final HttpServer server;

  FakeS3() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/bucket", this::handle);
    server.start();
    CREDENTIALS.forEach(name -> System.setProperty(name, "test"));
  }

  String url(String prefix) {
    return "s3://bucket/" + prefix + "?endpoint=http://127.0.0.1:" + server.getAddress().getPort();
  }

  private void handle(HttpExchange call) throws IOException {
    String key = call.getRequestURI().getPath().replaceFirst("/bucket/?", "");
    byte[] object = objects.get(key);
    if (call.getRequestMethod().equals("PUT")) {
      objects.put(key, call.getRequestBody().readAllBytes());
      respond(call, 200, new byte[0]);
    } else if (call.getRequestMethod().equals("DELETE")) {
      objects.remove(key);
      respond(call, 204, new byte[0]);
    } else if (key.isEmpty()) {
      respond(call, 200, list(call.getRequestURI().getQuery()).getBytes(UTF_8));
    } else if (object == null) {
      respond(call, 404, "<Error><Code>NoSuchKey</Code></Error>".getBytes(UTF_8));
    } else {
      respond(call, 200, object);
    }
  }

  private String list(String query) {
    return objects.tailMap(parameter(query, "start-after="), false).keySet().stream()
        .filter(key -> key.startsWith(parameter(query, "prefix=")))
        .map(key -> "<Contents><Key>" + key + "</Key></Contents>")
        .collect(joining("", "<ListBucketResult>", "</ListBucketResult>"));
  }

  private static String parameter(String query, String start) {
    return Arrays.stream(query.split("&", -1))
        .filter(part -> part.startsWith(start))
        .map(part -> part.substring(start.length()))
        .collect(joining());
  }

  private static void respond(HttpExchange call, int status, byte[] body) throws IOException {
    try (call) {
      // Close the connection after each response. On a reused one, each body would wait for a
      // delayed TCP acknowledgement.
      call.getResponseHeaders().set("Connection", "close");
      call.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
      if (body.length > 0) {
        call.getResponseBody().write(body);
      }
    }
  }

  @Override
  public void close() {
    CREDENTIALS.forEach(System::clearProperty);
    server.stop(0);
  }
}
