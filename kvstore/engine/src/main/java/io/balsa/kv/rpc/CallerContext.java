package io.balsa.kv.rpc;

import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.grpc.Context;
import org.jspecify.annotations.Nullable;

/**
 * The authenticated user of the current call; empty while authentication is disabled. The context is set only while
 * the service receives a request. Read the user before the handler returns, because continuations of futures run without the
 * context.
 */
public final class CallerContext {
  private static final Context.Key<Caller> CALLER = Context.key("caller");

  private CallerContext() {}

  /** Returns the user of the current call; null if it isn't authenticated. */
  public static @Nullable Caller caller() {
    return CALLER.get();
  }

  /** Returns an empty command on behalf of the user of the current call. */
  public static KvCommand.Builder command() {
    Caller caller = caller();
    return caller == null ? KvCommand.newBuilder() : KvCommand.newBuilder().setCaller(caller);
  }

  public static Context of(Caller caller) {
    return Context.current().withValue(CALLER, caller);
  }
}
