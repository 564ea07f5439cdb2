package io.balsa.kv.differential;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.balsa.kv.api.ApiServices;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Sends operations to the JSON gateway. The text of an error includes its HTTP status and its form. Any other response must
 * be in canonical form, so that equal messages mean equal JSON.
 */
final class JsonTransport implements Transport {
  static final String EMPTY_RESPONSE = "empty response (HTTP 200)";
  private static final JsonFormat.Printer CANONICAL =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  private final int port;
  private HttpSocket calls;

  JsonTransport(int port) {
    this.port = port;
    this.calls = new HttpSocket(port, TIMEOUT_SECONDS);
  }

  @Override
  public Message call(Operation operation) {
    byte[] body = operation.json();
    boolean isReusable = operation.call().isUnary();
    try {
      calls.beginPost(target(operation), "Content-Length: " + body.length);
      calls.write(body);
      return parse(operation.call(), calls.readHead(), calls.readMessage());
    } catch (IOException e) {
      isReusable = false;
      throw Status.UNAVAILABLE.withDescription("port " + port + ": " + e).asRuntimeException();
    } finally {
      if (!isReusable) {
        calls.close();
        calls = new HttpSocket(port, TIMEOUT_SECONDS);
      }
    }
  }

  private static String target(Operation operation) {
    RandomFields random = new RandomFields(new Random(operation.spelling().seed()));
    String prefix =
        random.of(List.of("/v3/", "/v3/", "/v3beta/", "/%763/", "http://localhost/v3/"));
    return random.of(operation.call().jsonPaths()).replace("/v3/", prefix)
        + random.of(List.of("", "", "?key=YQ", "?%"));
  }

  private Message parse(Rpc rpc, int status, String text) throws IOException {
    if (status == 200 && text.isEmpty()) {
      throw Status.UNKNOWN.withDescription(EMPTY_RESPONSE).asRuntimeException();
    }
    JsonObject json = JsonParser.parseString(text).getAsJsonObject();
    if (status != 200 || json.has("error")) {
      JsonObject error = json.has("error") ? json.getAsJsonObject("error") : json;
      throw Status.fromCodeValue(error.get("code").getAsInt())
          .withDescription(
              "%s (HTTP %d %s)"
                  .formatted(error.get("message").getAsString(), status, json.keySet()))
          .asRuntimeException();
    }
    JsonObject result = rpc.isUnary() ? json : json.getAsJsonObject("result");
    Message.Builder response =
        ApiServices.prototypes(rpc.fullName()).response().newBuilderForType();
    JsonFormat.parser().merge(result.toString(), response);
    if (!JsonParser.parseString(CANONICAL.print(response)).equals(result)) {
      throw new IOException("not canonical: " + text);
    }
    return response.build();
  }

  @Override
  public WatchStream watch(StreamObserver<WatchResponse> responses) {
    HttpSocket socket = new HttpSocket(port, 0);
    // Without "Connection: close", etcd withholds its responses until the request ends.
    socket.beginPost("/v3/watch", "Transfer-Encoding: chunked\r\nConnection: close");
    new Thread(() -> readResponses(socket, responses), "json-watch").start();
    return new WatchStream() {
      @Override
      public void send(Operation operation) {
        byte[] json = operation.json();
        socket.writeChunk(Arrays.copyOf(json, json.length / 2));
        socket.writeChunk(Arrays.copyOfRange(json, json.length / 2, json.length));
      }

      @Override
      public void close() {
        socket.close();
      }
    };
  }

  private void readResponses(HttpSocket socket, StreamObserver<WatchResponse> responses) {
    try {
      int status = socket.readHead();
      while (true) {
        responses.onNext((WatchResponse) parse(Rpc.WATCH, status, socket.readMessage()));
      }
    } catch (IOException | RuntimeException e) {
      responses.onError(Status.UNAVAILABLE.withDescription(e.toString()).asException());
    }
  }

  @Override
  public void close() {
    calls.close();
  }
}
