package io.balsa.kv.ctl.lease;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.keys.Replies;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.model.DaemonThreads;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.RangeRequest;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A lease that is renewed until the session is closed. Closing it revokes the lease, which deletes the lease's keys. */
final class Session implements AutoCloseable {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  private final Client client;
  private final long lease;
  private final long ttlNanos;
  private final ScheduledExecutorService renewal = DaemonThreads.scheduler("lease");
  private volatile long renewedNanos = System.nanoTime();

  private Session(Client client, long lease, long ttlSeconds) {
    this.client = client;
    this.lease = lease;
    this.ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
  }

  static Session start(Client client, long ttlSeconds) {
    long lease =
        client
            .stub(LeaseGrpc::newBlockingStub)
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build())
            .getID();
    Session session = new Session(client, lease, ttlSeconds);
    long interval = session.ttlNanos / 3;
    var unused =
        session.renewal.scheduleWithFixedDelay(
            session::renew, interval, interval, TimeUnit.NANOSECONDS);
    return session;
  }

  private void renew() {
    try {
      if (LeaseRenewal.renew(client, lease).getTTL() > 0) {
        renewedNanos = System.nanoTime();
      }
    } catch (StatusRuntimeException e) {
      client
          .err()
          .println("can't renew the lease, trying again: " + e.getStatus().getDescription());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Prints the key with which this session holds a lock or leads an election. */
  void printKey(ByteString key) {
    RangeRequest request = RangeRequest.newBuilder().setKey(key).build();
    client.printer().print(Replies.of(client.stub(KVGrpc::newBlockingStub).range(request)));
  }

  long lease() {
    return lease;
  }

  /**
   * Waits until the process is stopped.
   *
   * @throws CtlException if the lease expires before
   */
  void awaitStop(StopSignal stop) throws InterruptedException {
    while (!stop.await(CHECK_INTERVAL)) {
      if (System.nanoTime() - renewedNanos > ttlNanos) {
        throw new CtlException(
            "the lease has expired, because the cluster didn't renew it in time");
      }
    }
  }

  @Override
  public void close() {
    renewal.shutdownNow();
    try {
      var unused =
          client
              .stub(LeaseGrpc::newBlockingStub)
              .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    } catch (StatusRuntimeException e) {
      client
          .err()
          .println("can't revoke the lease, which will expire: " + e.getStatus().getDescription());
    }
  }
}
