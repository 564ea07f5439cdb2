package io.balsa.raft.transport.netty;

import com.google.protobuf.ByteString;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.transport.netty.wire.proto.Hello;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Shows that the sender of a hello knows the cluster's secret, and so is a host and not a client. The proof is an HMAC of the
 * sender's name. It needs no challenge, because a copy is useless without a certificate for this name. Stateless.
 */
final class HostProof {
  private static final String ALGORITHM = "HmacSHA256";

  private HostProof() {}

  /** Returns the proof for a sender, which is empty without a secret. */
  static ByteString of(Bytes secret, String sender) {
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

  static boolean isValid(Hello hello, Bytes secret) {
    return !secret.isEmpty()
        && MessageDigest.isEqual(
            of(secret, hello.getSender()).toByteArray(), hello.getHostProof().toByteArray());
  }
}
