package io.balsa.kv.simulator.client;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.Message;
import io.balsa.kv.call.Connection;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.AuthenticateResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.simulator.member.SimMember;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client that behaves as etcd's do: it uses one member until that is unavailable, repeats what is safe, and logs in when
 * a member asks for it. By default, it has the certificate of root. No method blocks.
 */
public final class SimClient {

  /** The default timeout of a call. It is longer than a member's own timeout for requests. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final String TOKEN = "token";

  private final Clients clients;
  private final String name;
  private final Map<String, String> headers = new TreeMap<>();

  private @Nullable SimMember member;
  private boolean isPinned;
  private @Nullable String certificateUser = "root";
  private @Nullable AuthenticateRequest login;

  SimClient(Clients clients, String name) {
    this.clients = clients;
    this.name = name;
  }

  /** Uses a password instead of a certificate. */
  @CanIgnoreReturnValue
  public SimClient user(String user, String password) {
    anonymous();
    login = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    return this;
  }

  @CanIgnoreReturnValue
  public SimClient certificate(String user) {
    anonymous();
    certificateUser = user;
    return this;
  }

  @CanIgnoreReturnValue
  public SimClient anonymous() {
    certificateUser = null;
    login = null;
    headers.remove(TOKEN);
    return this;
  }

  /** Sends a header with all further calls. */
  @CanIgnoreReturnValue
  public SimClient header(String header, String value) {
    headers.put(header, value);
    return this;
  }

  @CanIgnoreReturnValue
  public SimClient requireLeader() {
    return header("hasleader", "true");
  }

  /** Sends all further calls to this member, and doesn't repeat them if it is unavailable. */
  @CanIgnoreReturnValue
  public SimClient pin(SimMember only) {
    member = only;
    isPinned = true;
    return this;
  }

  /** Sends further calls to another member, unless the client is pinned. */
  public void moveOn() {
    if (!isPinned) {
      member = clients.endpointAfter(member);
    }
  }

  public <R> CompletableFuture<Reply<R>> call(Rpc rpc, Message request) {
    return call(rpc, request, TIMEOUT);
  }

  /** Makes a unary call. The future never fails, and cancelling it cancels the call. */
  public <R> CompletableFuture<Reply<R>> call(Rpc rpc, Message request, Duration timeout) {
    CompletableFuture<Reply<R>> reply = new CompletableFuture<>();
    UnaryCall<R> call = new UnaryCall<>(clients, this, rpc, request, timeout, reply::complete);
    call.attempt();
    var _ = reply.whenComplete((done, cancellation) -> call.cancel());
    return reply;
  }

  /** Makes a unary call. An exception of the callback fails the run, whereas a future would hide it. */
  public <R> void call(Rpc rpc, Message request, Duration timeout, Consumer<Reply<R>> done) {
    new UnaryCall<>(clients, this, rpc, request, timeout, done).attempt();
  }

  /** Starts a call of any kind, without a deadline or retries. If the member is unavailable, the next call uses another. */
  @SuppressWarnings("unchecked") // The caller knows the type of the responses.
  public <R> SimCall open(Rpc rpc, Receiver<R> receiver) {
    if (member == null) {
      member = clients.endpointAfter(null);
    }
    SimCall call = new SimCall(clients, this, member, rpc, (Receiver<Message>) receiver);
    call.start();
    return call;
  }

  /** Tries to get a new token if the client has a password, and then continues in any case. */
  public void logIn(Runnable then) {
    if (login == null) {
      then.run();
      return;
    }
    this.<AuthenticateResponse>call(
        Rpc.AUTHENTICATE,
        login,
        TIMEOUT,
        reply -> {
          headers.compute(
              TOKEN, (header, old) -> reply.isOk() ? reply.response().getToken() : null);
          then.run();
        });
  }

  void onClose(SimCall call, CallStatus status) {
    if (Statuses.needsOtherMember(status) && call.member().equals(member)) {
      moveOn();
    } else if (Statuses.needsLogin(status) && !call.rpc().isUnary()) {
      logIn(() -> {});
    }
  }

  public String name() {
    return name;
  }

  boolean isPinned() {
    return isPinned;
  }

  @Nullable String user() {
    return login == null ? certificateUser : login.getName();
  }

  @Nullable String token() {
    return headers.get(TOKEN);
  }

  Map<String, String> headers() {
    return new TreeMap<>(headers);
  }

  Connection connection(Executor loop) {
    ClientId peer = new ClientId(Objects.requireNonNullElse(certificateUser, ""), name);
    return new Connection(peer, null, certificateUser, loop, 1);
  }
}
