package io.balsa.kv.auth;

import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateMachine;
import io.grpc.ServerServiceDefinition;
import java.time.Clock;
import java.util.List;

/** The Auth service, tokens, passwords, and the interceptor that authenticates calls. Thread-safe. */
public final class AuthFeature implements Feature {
  private final Passwords passwords;
  private final Tokens tokens;
  private final AuthInterceptor interceptor;
  private final AuthService service;

  public AuthFeature(MemberContext context, AuthConfig config) {
    KvStateMachine state = context.state();
    this.passwords = new Passwords(config.bcryptCost());
    this.tokens = tokens(context, config);
    this.interceptor =
        new AuthInterceptor(state::auth, tokens, context.router(), config.certificateUsers());
    this.service = new AuthService(context.router(), state, tokens, passwords);
    state.addListener(
        new ApplyListener() {
          @Override
          public void onTokenIssued(TokenIssue token) {
            tokens.onIssued(token);
          }
        });
  }

  private static Tokens tokens(MemberContext context, AuthConfig config) {
    if (config.jwt().isPresent()) {
      return new JwtTokens(config.jwt().get(), Clock.systemUTC());
    }
    return new SimpleTokens(
        context.router(),
        () -> context.replica().status().appliedIndex(),
        config.tokenTtl(),
        System::nanoTime);
  }

  /** The interceptor for all client services. */
  public AuthInterceptor interceptor() {
    return interceptor;
  }

  @Override
  public List<ServerServiceDefinition> services() {
    return List.of(service.bindService());
  }

  @Override
  public void close() {
    passwords.close();
  }
}
