package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.Internal;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Explains failed TLS handshakes to operators. */
@Internal
public final class TlsFailures {

  private static final String NO_CERTIFICATE =
      "the other host has no certificate from the CAs that this host trusts";

  private static final String SEE_LOG = "; its log contains the reason";

  /** Ends the explanation of a failure that the limits of BoringSSL may have caused. */
  public static final String USE_JDK =
      ". If only one host has a key for P-521 or Ed25519, or lacks the key usage digitalSignature,"
          + " start the other with the Java option -Dio.netty.handler.ssl.noOpenSsl=true";

  /** Maps parts of the JDK's and BoringSSL's error messages, mostly names of TLS alerts, to explanations. */
  private static final Map<String, String> MEANINGS =
      Map.ofEntries(
          Map.entry(
              "certificate_expired",
              "the other host reports that this host's certificate has expired"),
          Map.entry(
              "certificate_revoked",
              "the other host reports that this host's certificate was revoked"),
          Map.entry(
              "certificate_required",
              "the other host requires a certificate, but this host has none from the CAs that it"
                  + " trusts"),
          Map.entry("unknown_ca", "the other host doesn't trust the CA of this host's certificate"),
          Map.entry(
              "bad_certificate",
              "the other host refuses this host's certificate, or requires one" + SEE_LOG),
          Map.entry(
              "certificate_unknown", "the other host refuses this host's certificate" + SEE_LOG),
          Map.entry("protocol_version", "the two hosts have no TLS version in common"),
          Map.entry("unsupported_protocol", "the two hosts have no TLS version in common"),
          Map.entry(
              "handshake_failure",
              "the other host refuses the handshake, for example because there is no common cipher"
                  + " suite"
                  + SEE_LOG
                  + USE_JDK),
          Map.entry(
              "key_usage_bit_incorrect",
              "BoringSSL refuses the key usage of the other host's certificate" + USE_JDK),
          // The JDK sends this alert if the client supports no signature with its key.
          Map.entry(
              "alert_internal_error", "the other host aborted the handshake" + SEE_LOG + USE_JDK),
          // BoringSSL's error for an unencrypted alert where it expects an encrypted message.
          Map.entry(
              "bad_packet_length",
              "the other host aborted the handshake, for example because this host was still"
                  + " starting when a timeout expired"),
          Map.entry("empty client certificate chain", NO_CERTIFICATE),
          Map.entry("peer_did_not_return_a_certificate", NO_CERTIFICATE + USE_JDK));

  /**
   * The name of an alert, with which the JDK starts a message. It also adds it to alerts that this host sends, so it doesn't tell
   * which host has refused the other.
   */
  private static final Pattern ALERT_PREFIX = Pattern.compile("^\\(\\w+\\) ");

  private TlsFailures() {}

  /** Returns the failure that Netty has wrapped in a {@link DecoderException}, or else the given exception. */
  public static Throwable unwrap(Throwable cause) {
    @Nullable Throwable wrapped = cause.getCause();
    return cause instanceof DecoderException && wrapped != null ? wrapped : cause;
  }

  /** Returns one line that says what went wrong and, where that is clear, what to do. */
  public static String describe(Throwable failure) {
    for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof NotSslRecordException) {
        return "the other host doesn't use TLS on this connection; enable TLS on both hosts or on none";
      }
      if (cause instanceof CertificateException) {
        return String.valueOf(cause.getMessage());
      }
      if (cause instanceof ClosedChannelException) {
        return "the other host closed the connection during the TLS handshake; its log contains the"
            + " reason, for example that it doesn't use TLS";
      }
    }
    Throwable cause = unwrap(failure);
    String message = String.valueOf(cause.getMessage());
    return cause instanceof SSLException ? describeTlsError(message) : message;
  }

  private static String describeTlsError(String message) {
    String searched = ALERT_PREFIX.matcher(message).replaceFirst("").toLowerCase(Locale.ROOT);
    return MEANINGS.entrySet().stream()
        .filter(meaning -> searched.contains(meaning.getKey()))
        .findFirst()
        .map(Map.Entry::getValue)
        .orElse("the TLS handshake failed: " + CertificateNames.printable(message));
  }
}
