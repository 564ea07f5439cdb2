package io.balsa.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.rpc.ClientId;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class PasswordsTest {
  private static final ClientId CLIENT = new ClientId("", "10.0.0.1");

  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  private final Passwords passwords = new Passwords(runtime, 2, 4, 1);

  private boolean matches(String password, String hash) {
    return passwords.matches(CLIENT, password, ByteString.copyFromUtf8(hash), () -> false).join();
  }

  @Test
  void passwordMatchesOnlyItsOwnHash() {
    String hash = passwords.hash(CLIENT, "sésame").join();
    assertThat(hash).startsWith("$2a$04$").doesNotContain("same");
    assertThat(matches("sésame", hash)).isTrue();
    assertThat(matches("sesame", hash)).isFalse();
    assertThat(passwords.hash(CLIENT, "sésame").join()).as("salted").isNotEqualTo(hash);
  }

  @Test
  void longPasswordIsReplacedByItsDigest() throws Exception {
    String password = "a long password ".repeat(10);
    String hash = passwords.hash(CLIENT, password).join();
    assertThat(matches(password, hash)).isTrue();
    byte[] digest =
        MessageDigest.getInstance("SHA-512").digest(password.getBytes(StandardCharsets.UTF_8));
    assertThat(BCrypt.verifyer().verify(digest, hash.getBytes(StandardCharsets.US_ASCII)).verified)
        .isTrue();
  }

  @Test
  void emptyPasswordIsValid() {
    String hash = passwords.hash(CLIENT, "").join();
    assertThat(matches("", hash)).isTrue();
    assertThat(matches("x", hash)).isFalse();
  }

  @Test
  void passwordOfCancelledCallIsNotCompared() {
    assertThat(passwords.matchesUnknownUser(CLIENT, "x", () -> true))
        .failsWithin(20, TimeUnit.SECONDS)
        .withThrowableThat()
        .havingRootCause()
        .withMessage(KvError.REQUEST_CANCELED.exception().getMessage());
  }

  @Test
  void unknownUserAndInvalidHashMatchNoPassword() {
    assertThat(passwords.matchesUnknownUser(CLIENT, "x", () -> false).join()).isFalse();
    assertThat(matches("x", "not a hash")).isFalse();
  }

  @Test
  void floodOfLoginsNeitherExcludesNorDelaysAnotherClient() {
    CompletableFuture<Boolean> resume = new CompletableFuture<>();
    AtomicInteger served = new AtomicInteger();
    for (int i = 0; i < 2000; i++) {
      var _ =
          passwords.matchesUnknownUser(
              CLIENT, "x", () -> served.incrementAndGet() > 0 && resume.join());
    }

    CompletableFuture<Integer> servedBefore =
        passwords.hash(new ClientId("", "10.0.0.2"), "x").thenApply(hash -> served.get());
    resume.complete(true);

    assertThat(servedBefore.join()).isLessThanOrEqualTo(2);
  }

  @Test
  void allClientsOfAMemberMayLogInAtOnce() {
    Passwords busy = new Passwords(new ManualRuntime(1), 2, 4, 3000);

    assertThat(Stream.generate(() -> busy.hash(CLIENT, "x")).limit(3000))
        .noneMatch(CompletableFuture::isDone);
    assertThat(busy.hash(CLIENT, "x")).isCompletedExceptionally();
  }
}
