package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.LinkStatus.Failure;
import io.balsa.raft.transport.netty.tls.TlsFailures;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Locale;
import javax.net.ssl.SSLException;

/**
 * Why a connection to a peer couldn't be opened.
 *
 * @param hint tells an operator what to do if the problem persists
 * @param patience the time after which the problem is unusual in a healthy cluster
 */
record ConnectionFailure(Failure kind, String text, String hint, Duration patience) {

  /** Creates the failure of a TCP connection or of a DNS lookup. */
  static ConnectionFailure ofConnect(Throwable cause) {
    String hint =
        isConnectionRefused(cause)
            ? "Start its process, or correct its address"
            : "Check its host, its address, and the firewalls";
    return new ConnectionFailure(
        kindOfConnect(cause), describe(cause), hint, RepeatedProblem.RESTART);
  }

  private static Failure kindOfConnect(Throwable cause) {
    if (isConnectionRefused(cause)) {
      return Failure.REFUSED;
    } else if (cause instanceof UnknownHostException) {
      return Failure.UNRESOLVED;
    }
    return cause instanceof ConnectException || cause instanceof NoRouteToHostException
        ? Failure.TIMEOUT
        : Failure.OTHER;
  }

  /** Classifies an exception on an established TCP connection. */
  static Failure kindOfHandshake(Throwable cause) {
    if (cause instanceof SslHandshakeTimeoutException) {
      return Failure.SILENT;
    }
    return cause instanceof SSLException ? Failure.TLS : Failure.OTHER;
  }

  static ConnectionFailure ofRefusal(HandshakeRefusal refusal) {
    String hint =
        switch (refusal.reason()) {
          case UNKNOWN_SENDER, REMOVED -> "Add this node on a running member, or stop it";
          case WRONG_CLUSTER, FOREIGN_DIRECTORY ->
              "Check the address. Nodes that were restored with different options form different clusters: restore them to the same state";
          case UNSUPPORTED_VERSION, WRONG_RECEIVER, WRONG_CERTIFICATE, OTHER ->
              "Check the configuration of both nodes";
        };
    return new ConnectionFailure(
        refusal.reason() == HandshakeRefusal.Reason.WRONG_CERTIFICATE
            ? Failure.TLS
            : Failure.REJECTED,
        "refused by the peer: " + refusal.text(),
        hint,
        refusal.patience());
  }

  /** Creates the failure of a handshake that ended without an answer. */
  static ConnectionFailure ofHandshake(Failure kind, String text) {
    return new ConnectionFailure(
        kind, text, "Its log contains the reason", RepeatedProblem.RESTART);
  }

  /** Returns whether the failure, unlike a timeout, proves that no process listens at the address. */
  static boolean isConnectionRefused(Throwable cause) {
    if (cause instanceof FileNotFoundException) { // a Unix socket
      return true;
    }
    return cause instanceof ConnectException
        && !(cause instanceof ConnectTimeoutException)
        && String.valueOf(cause.getMessage())
            .toLowerCase(Locale.ROOT)
            .contains("connection refused");
  }

  /** Returns whether the failure is one of the network, and not of TLS. */
  static boolean isOfNetwork(Throwable cause) {
    return cause instanceof IOException && !(cause instanceof SSLException);
  }

  /** Returns one line that says what went wrong, without the system call and the address that Netty adds. */
  static String describe(Throwable cause) {
    if (cause instanceof ClosedChannelException) { // A failed TLS handshake has its own event.
      return "closed by the peer";
    }
    if (cause instanceof FileNotFoundException) {
      return "the socket file doesn't exist";
    }
    String text = TlsFailures.describe(cause);
    return isOfNetwork(cause)
        ? text.replaceFirst("^\\w+\\(\\.\\.\\) failed with error\\(-?\\d+\\): ", "")
            .replaceFirst(": [^ ]*/[^ ]+$", "")
        : text;
  }
}
