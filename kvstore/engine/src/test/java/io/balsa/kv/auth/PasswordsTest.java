package io.balsa.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.raft.runtime.ThreadRuntime;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class PasswordsTest {
  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  private final Passwords passwords = new Passwords(runtime, 2, 4);

  private boolean matches(String password, String hash) {
    return passwords.matches(password, ByteString.copyFromUtf8(hash), () -> false).join();
  }

  @Test
  void passwordMatchesOnlyItsOwnHash() {
    String hash = passwords.hash("sésame").join();
    assertThat(hash).startsWith("$2a$04$").doesNotContain("same");
    assertThat(matches("sésame", hash)).isTrue();
    assertThat(matches("sesame", hash)).isFalse();
    assertThat(passwords.hash("sésame").join()).as("salted").isNotEqualTo(hash);
  }

  @Test
  void longPasswordIsReplacedByItsDigest() throws Exception {
    String password = "a long password ".repeat(10);
    String hash = passwords.hash(password).join();
    assertThat(matches(password, hash)).isTrue();
    byte[] digest =
        MessageDigest.getInstance("SHA-512").digest(password.getBytes(StandardCharsets.UTF_8));
    assertThat(BCrypt.verifyer().verify(digest, hash.getBytes(StandardCharsets.US_ASCII)).verified)
        .isTrue();
  }

  @Test
  void emptyPasswordIsValid() {
    String hash = passwords.hash("").join();
    assertThat(matches("", hash)).isTrue();
    assertThat(matches("x", hash)).isFalse();
  }

  @Test
  void passwordOfCancelledCallIsNotCompared() {
    assertThat(passwords.matchesUnknownUser("x", () -> true))
        .failsWithin(20, TimeUnit.SECONDS)
        .withThrowableThat()
        .havingRootCause()
        .withMessage(KvError.REQUEST_CANCELED.exception().getMessage());
  }

  @Test
  void unknownUserAndInvalidHashMatchNoPassword() {
    assertThat(passwords.matchesUnknownUser("x", () -> false).join()).isFalse();
    assertThat(matches("x", "not a hash")).isFalse();
  }
}
