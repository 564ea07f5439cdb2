package io.balsa.kv.call;

import org.jspecify.annotations.Nullable;

/** What a client has sent to identify its user. As in etcd, the certificate counts only if there is no token. */
public record Credentials(@Nullable String token, @Nullable String certificateUser) {
  private static final String BEARER = "Bearer ";

  static Credentials of(CallTransport transport) {
    String token = transport.header("token");
    return of(
        token != null ? token : transport.header("authorization"),
        transport.connection().certificateUser());
  }

  /** @param header the token, with or without the scheme {@code Bearer} */
  public static Credentials of(@Nullable String header, @Nullable String certificateUser) {
    return new Credentials(
        header != null && header.startsWith(BEARER) ? header.substring(BEARER.length()) : header,
        certificateUser);
  }

  /** Omits the token, which is a secret. */
  @Override
  public String toString() {
    return token != null ? "a token" : "certificate of " + certificateUser;
  }
}
