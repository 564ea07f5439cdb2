package io.balsa.kv.auth;

import static io.balsa.kv.state.auth.AuthCommandBuilders.caller;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.request.ImmediateReplica;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthCommandBuilders;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests two members that share a log. The test controls the clock and when the second member applies an entry. */
final class SimpleTokensTest {
  private static final Duration TTL = Duration.ofSeconds(300);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  private final RequestRouter router =
      new RequestRouter(
          runtime,
          new ImmediateReplica(state),
          () -> 1,
          new MemberId(1),
          new RequestRouter.Limits(1 << 20, Duration.ofSeconds(7)));
  private final AtomicLong now = new AtomicLong(-1);
  private long otherApplied;
  private final SimpleTokens tokens =
      new SimpleTokens(
          router,
          () -> state.lastApplied().index(),
          TTL,
          10_000,
          ClientMemory.UNLIMITED.rejections(),
          now::get,
          runtime::secureRandom);
  private final SimpleTokens other =
      new SimpleTokens(
          router,
          () -> otherApplied,
          TTL,
          10_000,
          ClientMemory.UNLIMITED.rejections(),
          now::get,
          runtime::secureRandom);
  private final List<TokenIssue> issuedTokens = new ArrayList<>();

  @BeforeEach
  void enableAuth() {
    state.addListener(
        new ApplyListener() {
          @Override
          public void onTokenIssued(TokenIssue token) {
            issuedTokens.add(token);
            tokens.onIssued(token);
          }
        });
    apply(AuthCommandBuilders.userAdd("u"));
    AuthCommandBuilders.rootAndEnable().forEach(this::apply);
  }

  private void apply(KvCommand.Builder command) {
    EntryId id = new EntryId(1, state.lastApplied().index() + 1);
    assertThat(state.apply(id, CommandCodec.encode(command))).isInstanceOf(KvResult.Ok.class);
  }

  @AfterEach
  void close() {
    router.close();
    state.close();
  }

  private String issue() {
    return tokens.issue(caller("u", state.auth().revision())).join();
  }

  private static void assertInvalid(Runnable call) {
    assertThatThrownBy(call::run).hasMessage(KvError.INVALID_AUTH_TOKEN.text());
  }

  @Test
  void logContainsNoUsableToken() {
    String token = issue();
    assertThat(tokens.resolve(token, state.auth()).getUser()).isEqualTo("u");
    String secret = token.substring(0, token.indexOf('.'));
    assertThat(secret).hasSize(32);
    assertThat(issuedTokens.get(0).toString()).doesNotContain(secret);
    String digest = issuedTokens.get(0).getDigest().toStringUtf8();
    assertInvalid(() -> tokens.resolve(digest, state.auth()));
  }

  @Test
  void unusedTokenExpiresAfterTtl() {
    String token = issue();
    for (int i = 0; i < 3; i++) {
      now.addAndGet(TTL.toNanos());
      assertThat(tokens.resolve(token, state.auth()).getUser()).isEqualTo("u");
    }
    now.addAndGet(TTL.toNanos() + 1);
    assertInvalid(() -> tokens.resolve(token, state.auth()));
    now.addAndGet(-TTL.toNanos());
    assertInvalid(() -> tokens.resolve(token, state.auth()));
  }

  @Test
  void laggingMemberReportsTokenAsUnapplied() {
    String token = issue();
    otherApplied = state.lastApplied().index() - 1;
    assertInvalid(() -> other.resolve(token, state.auth()));
    assertThat(other.mayBeUnapplied(token, state.auth())).isTrue();
    other.onIssued(issuedTokens.get(0));
    otherApplied++;
    assertThat(other.mayBeUnapplied(token, state.auth())).isFalse();
    assertThat(other.resolve(token, state.auth()).getUser()).isEqualTo("u");
    assertThat(other.mayBeUnapplied("x", state.auth())).isFalse();
    assertThat(other.mayBeUnapplied("x.y", state.auth())).isFalse();
  }

  @Test
  void replayAfterCrashRestoresTokens() {
    String token = issue();
    now.addAndGet(TTL.toNanos() + 1);
    SimpleTokens restarted =
        new SimpleTokens(
            router,
            () -> state.lastApplied().index(),
            TTL,
            10_000,
            ClientMemory.UNLIMITED.rejections(),
            now::get,
            runtime::secureRandom);
    restarted.onIssued(issuedTokens.get(0));
    assertThat(restarted.resolve(token, state.auth()).getUser()).isEqualTo("u");
    now.addAndGet(TTL.toNanos() + 1);
    assertInvalid(() -> restarted.resolve(token, state.auth()));
  }

  @Test
  void logoutIsHarmlessForAMemberThatTakesItForALogin() {
    String token = issue();
    TokenIssue logout = tokens.end(token).toCommand(tokens.resolve(token, state.auth()));

    other.onIssued(logout);

    assertInvalid(() -> other.resolve(token, state.auth()));
    assertThat(TokenEnd.of(logout)).contains(tokens.end(token));
    assertThat(TokenEnd.of(issuedTokens.get(0))).isEmpty();
  }

  @Test
  void snapshotEndsTheTokensBecauseItMayHideALogout() {
    String token = issue();
    tokens.onRestored();
    assertInvalid(() -> tokens.resolve(token, state.auth()));
  }

  @Test
  void resolvedCallerHasCurrentAuthRevision() {
    String token = issue();
    apply(AuthCommandBuilders.roleAdd("r").setCaller(caller("root", state.auth().revision())));
    assertThat(tokens.resolve(token, state.auth()).getAuthRevision())
        .isEqualTo(state.auth().revision());
  }

  @Test
  void leastRecentlyUsedTokensAreRemovedWhenMemoryIsFull() {
    String used = issue();
    String idle = issue();
    for (int i = 0; i < 100; i++) {
      now.incrementAndGet();
      assertThat(tokens.resolve(issue(), state.auth()))
          .isEqualTo(tokens.resolve(used, state.auth()));
    }

    assertInvalid(() -> tokens.resolve(idle, state.auth()));
  }
}
