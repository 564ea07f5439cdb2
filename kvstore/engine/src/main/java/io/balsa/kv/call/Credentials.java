package io.balsa.kv.call;

import org.jspecify.annotations.Nullable;

/** What a client has sent to identify its user. As in etcd, the certificate counts only if there is no token. */
public record Credentials(@Nullable String token, @Nullable String certificateUser) {
  private static final String BEARER = "Bearer ";

  static Credentials of(CallTransport transport) {
    String token = transport.header("token");
    String text = token != null ? token : transport.header("authorization");
    return new Credentials(
        text != null && text.startsWith(BEARER) ? text.substring(BEARER.length()) : text,
        transport.connection().certificateUser());
  }

  /** Omits the token, which is a secret. */
  @Override
  public String toString() {
    return token != null ? "a token" : "certificate of " + certificateUser;
  }
}
