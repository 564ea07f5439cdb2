package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.TokenIssue;
import java.util.Optional;

/**
 * The logout of a simple token. The log carries it as a {@link TokenIssue} whose digest is too long to match a token. A member that
 * doesn't know logouts therefore applies it without harm, and the state is the same on all members.
 */
public record TokenEnd(ByteString digest) {
  private static final ByteString MARK = ByteString.copyFrom(new byte[1]);

  /** Returns empty if the command issues a token. */
  public static Optional<TokenEnd> of(TokenIssue command) {
    ByteString marked = command.getDigest();
    return marked.size() > Digests.BYTES
        ? Optional.of(new TokenEnd(marked.substring(0, Digests.BYTES)))
        : Optional.empty();
  }

  TokenIssue toCommand(Caller owner) {
    return TokenIssue.newBuilder()
        .setDigest(digest.concat(MARK))
        .setUser(owner.getUser())
        .setAuthRevision(owner.getAuthRevision())
        .build();
  }
}
