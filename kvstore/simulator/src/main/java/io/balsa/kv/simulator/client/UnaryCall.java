package io.balsa.kv.simulator.client;

import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.raft.retry.Backoff;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A unary call with its attempts. As in etcd's client, reads are repeated, and writes only if they were refused. */
final class UnaryCall<R> implements Receiver<R> {

  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(5), Duration.ofMillis(200));
  private static final int LOGINS_MAX = 2;

  private final Clients clients;
  private final World world;
  private final SimClient client;
  private final Rpc rpc;
  private final Message request;
  private final long deadlineNanos;
  private final Consumer<Reply<R>> done;

  private @Nullable SimCall attempt;
  private @Nullable R response;
  private int retries;
  private int logins;
  private boolean isCancelled;

  UnaryCall(
      Clients clients,
      SimClient client,
      Rpc rpc,
      Message request,
      Duration timeout,
      Consumer<Reply<R>> done) {
    this.clients = clients;
    this.world = clients.world();
    this.client = client;
    this.rpc = rpc;
    this.request = request;
    this.deadlineNanos = world.now() + timeout.toNanos();
    this.done = done;
  }

  void attempt() {
    if (!isCancelled) {
      SimCall next = client.open(rpc, this);
      attempt = next;
      next.send(request);
      next.halfClose();
      world.after(Math.max(0, deadlineNanos - world.now()), () -> clients.onDeadline(next));
    }
  }

  void cancel() {
    isCancelled = true;
    Objects.requireNonNull(attempt).cancel();
  }

  @Override
  public void onResponse(R message) {
    response = message;
  }

  @Override
  public void onClose(CallStatus status) {
    long backoffNanos = BACKOFF.pause(retries).toNanos();
    boolean hasTime = world.now() + backoffNanos < deadlineNanos;
    if (hasTime
        && Statuses.needsLogin(status)
        && client.user() != null
        && rpc != Rpc.AUTHENTICATE
        && logins++ < LOGINS_MAX) {
      client.logIn(this::attempt);
    } else if (hasTime && !client.isPinned() && isRepeatable(status)) {
      world.after(backoffNanos, this::attempt);
      retries++;
    } else {
      done.accept(new Reply<>(Objects.requireNonNull(attempt), status, response));
    }
  }

  private boolean isRepeatable(CallStatus status) {
    return switch (rpc) {
      case RANGE, LEASE_TIME_TO_LIVE, LEASE_LEASES, MEMBER_LIST, STATUS, HASH_KV, AUTHENTICATE ->
          Statuses.needsOtherMember(status);
      default -> Statuses.isRefusal(status);
    };
  }
}
