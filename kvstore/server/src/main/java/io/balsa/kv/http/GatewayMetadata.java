package io.balsa.kv.http;

import io.grpc.Metadata;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Converts HTTP headers to gRPC metadata. Stateless. */
final class GatewayMetadata {
  private static final Metadata.Key<String> TOKEN = key("token");
  private static final String PREFIX = "grpc-metadata-";
  private static final String BEARER = "Bearer ";

  /**
   * The WebSocket subprotocol that carries a token: {@code Sec-WebSocket-Protocol: Bearer, TOKEN}. Browsers let pages
   * set no other header of a WebSocket.
   */
  static final String BEARER_PROTOCOL = "Bearer";

  /** Names that start with {@code grpc-} are reserved. An invalid {@code grpc-timeout} would leak the call. */
  private static final Pattern FORWARDED =
      Pattern.compile(PREFIX + "(?!grpc-)[0-9a-z_.-]+(?<!-bin)");

  private GatewayMetadata() {}

  /** Forwards headers with the prefix {@code Grpc-Metadata-}, and the authorization header as the token. */
  static Metadata of(HttpHeaders headers) {
    Metadata metadata = new Metadata();
    for (Map.Entry<String, String> header : headers) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (FORWARDED.matcher(name).matches()) {
        metadata.put(key(name.substring(PREFIX.length())), header.getValue());
      }
    }
    String authorization = headers.get(HttpHeaderNames.AUTHORIZATION);
    if (authorization != null) {
      metadata.discardAll(TOKEN);
      metadata.put(
          TOKEN,
          authorization.startsWith(BEARER)
              ? authorization.substring(BEARER.length())
              : authorization);
    }
    return metadata;
  }

  /** Like {@link #of}, and reads a token from the subprotocols. */
  static Metadata ofWebSocket(HttpHeaders headers) {
    Metadata metadata = of(headers);
    String[] protocols = headers.get(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, "").split(",", 2);
    if (protocols.length == 2 && protocols[0].strip().equals(BEARER_PROTOCOL)) {
      metadata.discardAll(TOKEN);
      metadata.put(TOKEN, protocols[1].strip());
    }
    return metadata;
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
