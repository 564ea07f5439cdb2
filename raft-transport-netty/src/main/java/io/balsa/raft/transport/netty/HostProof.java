package io.balsa.raft.transport.netty;

import com.google.protobuf.ByteString;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.transport.netty.wire.proto.Hello;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.List;
import java.util.stream.IntStream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Shows that the sender of a hello knows the cluster's secret, and so is a host and not a client. The proof is an HMAC of the
 * sender's name. It needs no challenge, because a copy is useless without a certificate for this name. Stateless.
 */
final class HostProof {
  private static final String ALGORITHM = "HmacSHA256";

  /** The size of a later secret's proof, so that all fit into a hello. Each guess costs a TLS handshake. */
  private static final int SHORT_BYTES = 8;

  private HostProof() {}

  /** Adds a proof of each secret that this host knows. */
  static void addTo(Hello.Builder hello, InboundDelivery own) {
    hello
        .setHostProof(of(own.clusterSecret(), hello.getSender()))
        .setLaterHostProofs(
            ByteString.copyFrom(
                own.laterClusterSecrets().stream()
                    .map(secret -> shortened(secret, hello.getSender()))
                    .toList()));
  }

  /** Returns the proof for a sender, which is empty without a secret. */
  private static ByteString of(Bytes secret, String sender) {
    if (secret.isEmpty()) {
      return ByteString.EMPTY;
    }
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret.toByteArray(), ALGORITHM));
      return ByteString.copyFrom(mac.doFinal(sender.getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every JVM supports " + ALGORITHM, e);
    }
  }

  /** Returns whether the sender knows this host's latest secret. */
  static boolean isValid(Hello hello, InboundDelivery own) {
    List<Bytes> later = own.laterClusterSecrets();
    if (later.isEmpty()) {
      Bytes first = own.clusterSecret();
      return !first.isEmpty() && isEqual(of(first, hello.getSender()), hello.getHostProof());
    }
    ByteString expected = shortened(later.getLast(), hello.getSender());
    ByteString proofs = hello.getLaterHostProofs();
    return IntStream.range(0, proofs.size() / SHORT_BYTES)
        .anyMatch(n -> isEqual(expected, proofs.substring(n * SHORT_BYTES, (n + 1) * SHORT_BYTES)));
  }

  private static ByteString shortened(Bytes secret, String sender) {
    return of(secret, sender).substring(0, SHORT_BYTES);
  }

  private static boolean isEqual(ByteString expected, ByteString actual) {
    return MessageDigest.isEqual(expected.toByteArray(), actual.toByteArray());
  }
}
