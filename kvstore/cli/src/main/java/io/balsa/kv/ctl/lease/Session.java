package io.balsa.kv.ctl.lease;

import com.google.protobuf.ByteString;
import io.balsa.kv.client.Lease;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.keys.Replies;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A lease that is renewed until the session is closed. Closing it revokes the lease, which deletes the lease's keys. */
final class Session implements AutoCloseable {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  private final Client client;
  private final Lease lease;

  Session(Client client, long ttlSeconds) {
    this.client = client;
    this.lease = Client.await(client.store().grantLease(Duration.ofSeconds(ttlSeconds)));
    lease.renewUntilClosed(failure -> warn("can't renew the lease, trying again", failure));
  }

  private void warn(String problem, Status reason) {
    client.err().println(UserText.line(problem + ": " + reason.getDescription()));
  }

  /** Prints the key with which this session holds a lock or leads an election. */
  void printKey(ByteString key) {
    RangeRequest request = RangeRequest.newBuilder().setKey(key).build();
    RangeResponse found = client.store().kv().range(request);
    if (found.getKvsCount() == 0) {
      throw new CtlException("the key was deleted, or its lease has expired");
    }
    client.print(Replies.of(found));
  }

  long lease() {
    return lease.id();
  }

  /**
   * Waits until the process is stopped.
   *
   * @throws CtlException if the lease expires before
   */
  void awaitStop(StopSignal stop) throws InterruptedException {
    // A lease that was overdue during the wait for the key may have been renewed since.
    CompletableFuture<Void> lost = lease.lost().isDone() ? new CompletableFuture<>() : lease.lost();
    while (!stop.await(CHECK_INTERVAL)) {
      if (lease.isOverdue() || lost.isDone()) {
        throw new CtlException(
            "the lease has expired, because it was revoked, or the cluster didn't renew it in time");
      }
    }
  }

  @Override
  public void close() {
    try {
      Client.await(lease.revoke());
    } catch (StatusRuntimeException e) {
      warn("can't revoke the lease, which will expire", e.getStatus());
    }
  }
}
