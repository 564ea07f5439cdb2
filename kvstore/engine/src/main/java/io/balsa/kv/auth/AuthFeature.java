package io.balsa.kv.auth;

import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.LongCalls;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.request.ClusterMemory;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateMachine;
import java.time.Instant;

/** The Auth service, tokens, passwords, and the authentication of calls. Thread-safe. */
public final class AuthFeature implements Feature {

  private final Tokens tokens;
  private final UserAuthenticator authenticator;
  private final AuthService service;
  private final LongCalls longCalls;

  public AuthFeature(
      MemberContext context,
      AuthConfig config,
      MemoryPlan plan,
      ClusterMemory smallest,
      int processors) {
    KvStateMachine state = context.state();
    Passwords passwords =
        new Passwords(context.runtime(), processors, config.bcryptCost(), plan.callsMax());
    this.tokens = tokens(context, config, plan);
    this.authenticator =
        new UserAuthenticator(state::auth, tokens, context.router(), config.certificateUsers());

    this.service =
        new AuthService(
            context.router(),
            state,
            tokens,
            passwords,
            new FailedLogins(context.runtime()::nanoTime),
            new UserLimit(state::auth, smallest::userBytesMax, context.router()::readBarrier));
    this.longCalls = new LongCalls(context.timers());
    state.addListener(
        new ApplyListener() {
          @Override
          public void onTokenIssued(TokenIssue token) {
            TokenEnd.of(token).ifPresentOrElse(end -> onLogout(end), () -> tokens.onIssued(token));
          }

          @Override
          public void onAuthChanged() {
            longCalls.onAuthChanged();
          }

          @Override
          public void onRestored() {
            tokens.onRestored();
            longCalls.onAuthChanged();
          }
        });
  }

  private void onLogout(TokenEnd end) {
    tokens.onEnded(end);
    longCalls.onLogout(token -> tokens.digest(token).equals(end.digest()));
  }

  private static Tokens tokens(MemberContext context, AuthConfig config, MemoryPlan plan) {
    if (config.jwt().isPresent()) {
      return new JwtTokens(
          config.jwt().get(),
          () -> Instant.ofEpochMilli(context.runtime().currentTimeMillis()),
          context.runtime()::secureRandom,
          plan.bytes(MemoryPlan.Part.TOKENS));
    }
    return new SimpleTokens(
        context.router(),
        () -> context.replica().status().appliedIndex(),
        config.tokenTtl(),
        plan.bytes(MemoryPlan.Part.TOKENS),
        context.memory().rejections(),
        context.runtime()::nanoTime,
        context.runtime()::secureRandom);
  }

  public UserAuthenticator authenticator() {
    return authenticator;
  }

  public LongCalls longCalls() {
    return longCalls;
  }

  @Override
  public void serve(Handlers handlers) {
    service.serve(handlers);
  }
}
