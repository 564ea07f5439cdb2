package io.balsa.examples.chaos.limits;

import com.google.gson.GsonBuilder;
import com.google.protobuf.ByteString;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;

/** Loads of concurrent requests whose sizes range from one byte to more than a member accepts. */
final class RequestLoads {
  private static final int CALLS_MAX = 1_000;
  private static final int CONNECTIONS_MAX = 16;
  private static final int HTTP_CONNECTIONS_MAX = 200;
  private static final int DEPTH_MAX = 128;
  private static final int HEADER_BYTES_MAX = 24 << 20;
  private static final int REQUEST_BYTES_LIMIT = 3 << 19;
  private static final Duration HTTP_TIMEOUT = Duration.ofSeconds(20);

  /** The number of operations in all requests of a load. */
  private static final int TOTAL_OPS = 50_000;

  /** Empty operations take two bytes in a request, and much more once they are decoded. */
  private static final int EMPTY_OPS_MAX = 1_000_000;

  private enum Shape {
    LARGE_PUT,
    MANY_PUTS,
    NESTED,
    EMPTY_OPS
  }

  private RequestLoads() {}

  static String transactions(Load.Context context) {
    Draw draw = context.draw();
    Shape shape = draw.oneOf("shape", Shape.values());
    TxnRequest txn =
        switch (shape) {
          case LARGE_PUT -> puts(context, 1);
          case MANY_PUTS -> puts(context, draw.size("ops", 2 * Load.TXN_OPS));
          case NESTED -> nest(puts(context, 1), draw.size("depth", DEPTH_MAX));
          case EMPTY_OPS ->
              TxnRequest.newBuilder()
                  .addAllSuccess(
                      Collections.nCopies(
                          draw.size("ops", EMPTY_OPS_MAX), RequestOp.getDefaultInstance()))
                  .build();
        };
    int callsMax =
        shape == Shape.MANY_PUTS
            ? Math.min(CALLS_MAX, TOTAL_OPS / txn.getSuccessCount())
            : CALLS_MAX;
    int calls = draw.size("calls", callsMax, Load.TOTAL_BYTES, txn.getSerializedSize());
    boolean anonymous = draw.flag("also-anonymous");
    try (Flood flood = context.flood(draw.size("connections", CONNECTIONS_MAX))) {
      flood.setCompressed(draw.flag("gzip"));
      if (anonymous) {
        flood.setAnonymous(true);
        flood.callEach(KVGrpc.getTxnMethod(), calls, calls, i -> txn);
        Testbed.require(flood.responses() == 0, "anonymous requests succeeded: %s", flood);
        flood.setAnonymous(false);
      }
      flood.callEach(KVGrpc.getTxnMethod(), calls, calls, i -> txn);
      boolean mustFail =
          txn.getSuccessCount() > Load.TXN_OPS || txn.getSerializedSize() > REQUEST_BYTES_LIMIT;
      Testbed.require(!mustFail || flood.responses() == 0, "invalid requests succeeded: %s", flood);
      return flood.toString();
    }
  }

  private static TxnRequest puts(Load.Context context, int count) {
    int keyBytes = context.draw().size("key-bytes", Load.EXCESSIVE_BYTES / count);
    int valueBytes = context.draw().size("value-bytes", Load.EXCESSIVE_BYTES / count);
    NumberedKeys keys = new NumberedKeys(context.prefix(), count, keyBytes, 0);
    var put =
        PutRequest.newBuilder()
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .setPrevKv(context.draw().flag("prev-kv"));
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < count; i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put.setKey(keys.key(i))));
    }
    return txn.build();
  }

  private static TxnRequest nest(TxnRequest txn, int depth) {
    return depth == 0
        ? txn
        : nest(
            TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn)).build(),
            depth - 1);
  }

  /** Logs in with a wrong password, which any client can do. */
  static String logins(Load.Context context) {
    Draw draw = context.draw();
    int passwordBytes = draw.size("password-bytes", Load.EXCESSIVE_BYTES);
    boolean gzip = draw.flag("gzip");
    int headerBytes = gzip ? 1 : draw.size("header-bytes", HEADER_BYTES_MAX);
    int calls = draw.size("calls", CALLS_MAX, 4L * Load.TOTAL_BYTES, passwordBytes + headerBytes);
    var login =
        AuthenticateRequest.newBuilder()
            .setName("root")
            .setPassword("p".repeat(passwordBytes))
            .build();
    try (Flood flood = context.flood(draw.size("connections", CONNECTIONS_MAX))) {
      flood.setAnonymous(true);
      flood.setCompressed(gzip);
      flood.addHeader(headerBytes);
      flood.callEach(AuthGrpc.getAuthenticateMethod(), calls, calls, i -> login);
      Testbed.require(flood.responses() == 0, "a wrong password was accepted");
      return flood.toString();
    }
  }

  /** Sends transactions to the JSON gateway, each on its own connection. */
  static String json(Load.Context context) {
    Draw draw = context.draw();
    String key =
        Base64.getEncoder().encodeToString(context.prefix().getBytes(StandardCharsets.UTF_8));
    List<Map<String, ?>> ops;
    if (draw.flag("empty-ops")) {
      ops = Collections.nCopies(draw.size("ops", EMPTY_OPS_MAX), Map.of());
    } else {
      String value =
          Base64.getEncoder()
              .encodeToString(new byte[draw.size("value-bytes", Load.EXCESSIVE_BYTES)]);
      ops = List.of(Map.of("request_put", Map.of("key", key, "value", value)));
    }
    byte[] body =
        new GsonBuilder()
            .disableHtmlEscaping()
            .create()
            .toJson(Map.of("success", ops))
            .getBytes(StandardCharsets.UTF_8);
    Testbed testbed = context.testbed();
    String token =
        draw.flag("anonymous")
            ? ""
            : testbed.retry("log in", member -> Testbed.logIn(member, "root"));
    Map<String, Integer> results = new ConcurrentHashMap<>();
    List<Future<?>> calls = new ArrayList<>();
    for (int i = draw.size("calls", HTTP_CONNECTIONS_MAX, Load.TOTAL_BYTES, body.length);
        i > 0;
        i--) {
      calls.add(
          testbed.start(
              "json",
              () -> results.merge(post(context.target().member(), token, body), 1, Integer::sum)));
    }
    Await.until(
        "the requests have ended",
        testbed.patience(),
        () -> calls.stream().allMatch(Future::isDone));
    return results.toString();
  }

  private static String post(ClusterMember member, String token, byte[] body) {
    HttpURLConnection connection = member.http("/v3/kv/txn", HTTP_TIMEOUT);
    try {
      connection.setRequestProperty("Connection", "close");
      if (!token.isEmpty()) {
        connection.setRequestProperty("Authorization", token);
      }
      connection.setDoOutput(true);
      connection.setFixedLengthStreamingMode(body.length);
      connection.getOutputStream().write(body);
      return "status " + connection.getResponseCode();
    } catch (IOException e) {
      return e.getClass().getSimpleName();
    } finally {
      connection.disconnect();
    }
  }
}
