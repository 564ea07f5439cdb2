package io.balsa.kv.ctl.client;

import com.google.common.base.Throwables;
import io.balsa.kv.model.UserText;
import io.balsa.raft.transport.netty.tls.TlsFailures;
import io.grpc.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Describes failed calls and connections in one line. Stateless. */
public final class CallFailure {
  /**
   * Explains an error of the libraries for connections.
   *
   * @param phrase a part of the error
   */
  private record Explanation(String phrase, String text) {}

  private static final String NOT_CONNECTED = "can't connect to ";
  private static final String REFUSED = "Connection refused";

  private static final List<Explanation> EXPLANATIONS =
      List.of(
          new Explanation(REFUSED, REFUSED),
          new Explanation(
              "CERTIFICATE_REQUIRED",
              "the member requires a client certificate: set --cert and --key"),
          new Explanation(
              "HANDSHAKE_FAILURE",
              "the member rejects the TLS handshake: if it requires a client certificate, set --cert and --key"
                  + TlsFailures.USE_JDK),
          new Explanation(
              "KEY_USAGE_BIT_INCORRECT",
              "BoringSSL refuses the key usage of the member's certificate" + TlsFailures.USE_JDK),
          new Explanation(
              "ALERT_INTERNAL_ERROR", "the member aborted the TLS handshake" + TlsFailures.USE_JDK),
          new Explanation(
              "BAD_CERTIFICATE",
              "the member requires another client certificate: check --cert and --key"),
          new Explanation(
              "UNKNOWN_CA",
              "the member doesn't trust the issuer of the client certificate: check --cert"),
          new Explanation(
              "not an SSL/TLS record", "the port doesn't use TLS: use http://… as the endpoint"),
          new Explanation(
              "ALPN", "the port doesn't serve clients: is it the member's client port?"),
          new Explanation(
              "Network closed for unknown reason",
              "the member closed the connection: use https://… if it requires TLS, and check that this is its"
                  + " client port"));

  private CallFailure() {}

  public static String describe(Status status) {
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "the cluster didn't answer in time: it may have no leader, or need a longer --command-timeout";
    }
    String description = status.getDescription();
    if (description != null && description.startsWith(NOT_CONNECTED)) {
      return UserText.line(description);
    }
    String reason = reason(status);
    if (reason.endsWith("user name is empty")) {
      return reason + " (the cluster requires authentication: log in with --user)";
    }
    // Show a member's error, such as "etcdserver: ...", unchanged. Prefix other texts with the
    // status code.
    return reason.contains(": ") ? reason : status.getCode() + ": " + reason;
  }

  /** Returns whether the machine has answered that nothing listens at the port. */
  public static boolean isRefused(Status status) {
    return reason(status).equals(REFUSED);
  }

  /** Combines the failures of all endpoints, and names each reason once. */
  static Status notConnected(Map<String, Status> failures) {
    Map<String, String> urls = new LinkedHashMap<>();
    failures.forEach(
        (url, status) -> urls.merge(reason(status), url, (some, next) -> some + ", " + next));
    return Status.UNAVAILABLE.withDescription(
        urls.entrySet().stream()
            .map(same -> same.getValue() + ": " + same.getKey())
            .collect(Collectors.joining("; ", NOT_CONNECTED, "")));
  }

  /** Returns the cause of a failure without its status code. */
  public static String reason(Status status) {
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "no response: is this the client port of a member?";
    }
    String description = status.getDescription() == null ? "" : status.getDescription();
    String reason =
        status.getCause() == null
            ? description
            : Objects.toString(
                Throwables.getRootCause(status.getCause()).getMessage(), description);
    for (Explanation explanation : EXPLANATIONS) {
      // The JDK writes the names of TLS alerts in lower case.
      if (reason.contains(explanation.phrase)
          || reason.contains("alert: " + explanation.phrase.toLowerCase(Locale.ROOT))) {
        return explanation.text;
      }
    }
    // gRPC appends the state of its connection in further lines.
    return UserText.line(reason.lines().findFirst().orElse(""))
        + (reason.contains("trusted CAs") ? ": set --cacert to the certificate of this CA" : "");
  }
}
