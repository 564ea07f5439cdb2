package io.balsa.kv.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts HTTP headers to the headers of a call. Stateless. */
final class GatewayMetadata {
  private static final String TOKEN = "token";
  private static final String PREFIX = "grpc-metadata-";

  /**
   * The WebSocket subprotocol that carries a token: {@code Sec-WebSocket-Protocol: Bearer, TOKEN}. Browsers let pages
   * set no other header of a WebSocket.
   */
  static final String BEARER_PROTOCOL = "Bearer";

  private GatewayMetadata() {}

  /** Forwards headers with the prefix {@code Grpc-Metadata-}, and the authorization header as the token. */
  static Map<String, String> of(HttpHeaders headers) {
    Map<String, String> metadata = new HashMap<>();
    for (Map.Entry<String, String> header : headers) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (name.startsWith(PREFIX)) {
        metadata.put(name.substring(PREFIX.length()), header.getValue());
      }
    }
    String authorization = headers.get(HttpHeaderNames.AUTHORIZATION);
    if (authorization != null) {
      metadata.put(TOKEN, authorization);
    }
    return metadata;
  }

  /** Returns the token that a call with these headers would have. */
  static @Nullable String token(HttpHeaders headers) {
    Map<String, String> metadata = of(headers);
    return metadata.getOrDefault(TOKEN, metadata.get("authorization"));
  }

  /** Like {@link #of}, and reads a token from the subprotocols. */
  static Map<String, String> ofWebSocket(HttpHeaders headers) {
    Map<String, String> metadata = of(headers);
    String[] protocols = headers.get(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, "").split(",", 2);
    if (protocols.length == 2 && protocols[0].strip().equals(BEARER_PROTOCOL)) {
      metadata.put(TOKEN, protocols[1].strip());
    }
    return metadata;
  }
}
