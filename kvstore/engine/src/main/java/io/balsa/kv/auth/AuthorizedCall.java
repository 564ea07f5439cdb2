package io.balsa.kv.auth;

import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.AbortableCall;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.raft.model.NodeStoppedException;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.ServerCall;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A call whose messages are each checked against the users and roles of that moment. The first failed check ends the
 * call. Thread-safe.
 *
 * <p>A response is checked after it was read, and therefore against a state that is at least as new as its data. This
 * check uses the caller of the request, so a response doesn't depend on the lifetime of a token.
 */
final class AuthorizedCall<Q, R> extends AbortableCall<Q, R> {
  private final CallPermissions.Rule rule;
  private final AuthInterceptor.Identity identity;
  private final Supplier<AuthState> auth;

  /** The last request. Only kept while a further check needs it, because it may be large. */
  private volatile @Nullable Q request;

  private volatile @Nullable Caller caller;

  AuthorizedCall(
      ServerCall<Q, R> call,
      CallPermissions.Rule rule,
      AuthInterceptor.Identity identity,
      Supplier<AuthState> auth) {
    super(call);
    this.rule = rule;
    this.identity = identity;
    this.auth = auth;
  }

  @Override
  public Listener<Q> listener(Listener<Q> service) {
    return new SimpleForwardingServerCallListener<>(super.listener(service)) {
      @Override
      public void onMessage(Q message) {
        request = getMethodDescriptor().getType().clientSendsOneMessage() ? message : null;
        runAuthorized(message, () -> super.onMessage(message));
      }

      /** gRPC passes a single request to the service only now, which the client can delay at will. */
      @Override
      public void onHalfClose() {
        Q single = request;
        request = rule.kind() == CallPermissions.Kind.READ ? single : null;
        if (single == null) {
          super.onHalfClose();
        } else {
          runAuthorized(single, super::onHalfClose);
        }
      }
    };
  }

  /** Runs a callback of the service on behalf of the client's user, if this user may send the request. */
  private void runAuthorized(Q message, Runnable callback) {
    Caller user = null;
    try {
      AuthState now = auth.get();
      if (now.enabled() && rule.needsUser(message, identity)) {
        user = identity.resolve(now);
        rule.check().accept(Permissions.of(now, user), message);
      }
    } catch (KvException | NodeStoppedException refusal) {
      abort(refusal);
      return;
    }
    caller = user;
    Context context = user == null ? Context.current() : CallerContext.of(user);
    context.run(callback);
  }

  @Override
  public void sendMessage(R response) {
    Q read = request;
    try {
      if (read != null) {
        rule.check().accept(Permissions.of(auth.get(), caller), read);
      }
    } catch (KvException | NodeStoppedException refusal) {
      abort(refusal);
    }
    super.sendMessage(response);
  }
}
