package io.balsa.kv.call;

import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ResponseMemory;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A client's call, as its handler sees it. Thread-safe; no method blocks. */
public interface Call {
  /** Returns the user who sent the latest request; null if the request needed no user, and no certificate names one. */
  @Nullable Caller caller();

  /** Returns an empty command that names the {@link #caller}. If there is no caller, it names the client's certificate instead. */
  default KvCommand.Builder command() {
    Caller caller = caller();
    return caller == null
        ? KvCommand.newBuilder().setCertificateName(client().name())
        : KvCommand.newBuilder().setCaller(caller);
  }

  /** Returns the unverified credentials, for a handler that checks permissions itself. */
  Credentials credentials();

  /** Returns the client whose limits apply to this call. */
  ClientId client();

  /** Returns the {@linkplain Connection#loop event loop} of the client's connection, if it has one. */
  @Nullable Executor loop();

  /** Returns the memory for the responses, which is released when the call ends. */
  ResponseMemory memory();

  /** Whether the client waits for no further response: the call was answered or cancelled, or its deadline has passed. */
  boolean isClosed();
}
