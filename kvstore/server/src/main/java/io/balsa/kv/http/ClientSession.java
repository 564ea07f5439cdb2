package io.balsa.kv.http;

import io.balsa.kv.call.Authenticator;
import io.balsa.kv.call.Credentials;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryBudget;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Remembers whether a client's connection has made an authenticated call. Such a connection may use more memory, but gains no
 * permission (decision 37). Thread-safe.
 */
public final class ClientSession {
  /** The session of clients that haven't connected through a port, such as those in this JVM. */
  public static final ClientSession TRUSTED =
      new ClientSession(null, ClientMemory.UNLIMITED, false);

  private static final AttributeKey<ClientSession> KEY =
      AttributeKey.valueOf(ClientSession.class, "session");

  private final ClientMemory memory;
  private final boolean isSpare;
  private volatile boolean isHeld;

  /** Verifies tokens; null once the connection has made an authenticated call. */
  private volatile @Nullable Authenticator auth;

  private ClientSession(@Nullable Authenticator auth, ClientMemory memory, boolean isSpare) {
    this.auth = auth;
    this.memory = memory;
    this.isSpare = isSpare;
  }

  public static void attach(
      Channel connection, Authenticator auth, ClientMemory memory, boolean isSpare) {
    connection.attr(KEY).set(new ClientSession(auth, memory, isSpare));
  }

  /** Returns the session of a connection, or of one of its HTTP/2 streams. */
  public static ClientSession of(Channel channel) {
    if (channel.hasAttr(KEY)) {
      return channel.attr(KEY).get();
    }
    return channel.parent() == null ? TRUSTED : of(channel.parent());
  }

  /** Whether authentication is enabled, but the connection hasn't made an authenticated call yet. */
  public boolean isAnonymous() {
    Authenticator users = auth;
    return users != null && users.state().enabled();
  }

  /** Whether the connection was accepted beyond the connection limit. It then serves only HTTP pages, such as probes and metrics. */
  public boolean isSpare() {
    return isSpare;
  }

  /** Whether the client waits for the server's HTTP/2 settings, which a gRPC client does, but no HTTP probe. */
  public boolean isHeld() {
    return isHeld;
  }

  public void setHeld(boolean held) {
    isHeld = held;
  }

  public boolean hasUser() {
    return auth == null;
  }

  public void onUser() {
    auth = null;
  }

  /** Verifies a token before its call starts. The future fails with the error for the client. */
  CompletableFuture<Void> identify(@Nullable String token) {
    Authenticator users = auth;
    CompletableFuture<Void> now = CompletableFuture.completedFuture(null);
    if (users == null) {
      return now;
    }
    Credentials credentials = Credentials.of(token, null);
    return users
        .catchUp(credentials)
        .orElse(now)
        .thenRun(() -> users.requireUser(credentials))
        .thenRun(this::onUser);
  }

  /** Returns the memory budget for headers and other input whose user isn't known yet. */
  MemoryBudget headers() {
    return memory.headers();
  }

  /** Reports input that is refused because its budget is full. */
  void onInputRefused(Channel connection) {
    memory
        .rejections()
        .add(
            Reason.TOO_MANY_LARGE_REQUESTS,
            () -> "closed the connection of " + connection.remoteAddress());
  }
}
