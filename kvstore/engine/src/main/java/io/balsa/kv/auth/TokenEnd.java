package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.TokenIssue;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A logout. The log carries it as a {@link TokenIssue} whose digest is too long to match a token. A member that doesn't know
 * logouts therefore applies it without harm, and the state is the same on all members.
 *
 * @param expiresMillis the Unix time at which the token expires anyway; 0 if it has no fixed end
 */
public record TokenEnd(ByteString digest, long expiresMillis) {
  private static final int BYTES = Digests.BYTES + Long.BYTES;

  /** Returns empty if the command issues a token. */
  public static Optional<TokenEnd> of(TokenIssue command) {
    ByteString both = command.getDigest();
    return both.size() == BYTES
        ? Optional.of(
            new TokenEnd(
                both.substring(0, Digests.BYTES),
                both.substring(Digests.BYTES).asReadOnlyByteBuffer().getLong()))
        : Optional.empty();
  }

  TokenIssue toCommand(Caller owner) {
    ByteBuffer both = ByteBuffer.allocate(BYTES).put(digest.toByteArray()).putLong(expiresMillis);
    return TokenIssue.newBuilder()
        .setDigest(ByteString.copyFrom(both.array()))
        .setUser(owner.getUser())
        .setAuthRevision(owner.getAuthRevision())
        .build();
  }
}
