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
import java.time.InstantSource;

/** The Auth service, tokens, passwords, and the authentication of calls. Thread-safe. */
public final class AuthFeature implements Feature {

  private final SimpleTokens tokens;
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
    AcceptedTokens accepted = tokens(context, config, plan);
    this.tokens = accepted.simple();
    this.authenticator =
        new UserAuthenticator(state::auth, accepted, context.router(), config.certificateUsers());

    this.service =
        new AuthService(
            context.router(),
            state,
            accepted,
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

  private static AcceptedTokens tokens(MemberContext context, AuthConfig config, MemoryPlan plan) {
    long bytesOfKind = plan.bytes(MemoryPlan.Part.TOKENS) / (config.jwt().isPresent() ? 2 : 1);
    InstantSource clock = () -> Instant.ofEpochMilli(context.runtime().currentTimeMillis());
    return new AcceptedTokens(
        new SimpleTokens(
            context.router(),
            () -> context.replica().status().appliedIndex(),
            config.tokenTtl(),
            bytesOfKind,
            context.memory().rejections(),
            context.runtime()::nanoTime,
            context.runtime()::secureRandom),
        config.jwt().map(jwt -> new JwtTokens(jwt, clock, bytesOfKind)));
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
