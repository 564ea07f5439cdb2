package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Row;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A workload of lease keep-alives. Each client renews its own lease, with one request in flight to the leader. */
record KeepAliveWorkload(int clients) implements Workload {
  private static final int CONNECTIONS = 30;
  private static final long LEASE_SECONDS = 600;
  private static final long ANSWER_SECONDS_MAX = 60;

  @Override
  public String name() {
    return "lease-keepalive";
  }

  @Override
  public Row run(Subject subject, Connections connections, Span span) {
    try (Connections toLeader = subject.connectToLeader(Math.min(CONNECTIONS, clients))) {
      List<Long> leases = new ArrayList<>();
      for (int client = 0; client < clients; client++) {
        leases.add(grant(toLeader.of(client)));
      }
      Meter meter = new Meter(subject);
      Tally tally = new Tally(clients);
      for (int client = 0; client < clients; client++) {
        new KeepAlive(tally, toLeader.of(client), leases.get(client)).ask();
      }
      return meter.measure(tally, span);
    }
  }

  private static long grant(ManagedChannel channel) {
    return LeaseGrpc.newBlockingStub(channel)
        .withDeadlineAfter(ANSWER_SECONDS_MAX, TimeUnit.SECONDS)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build())
        .getID();
  }

  /** One client's stream. */
  private static final class KeepAlive extends ClientCall.Listener<LeaseKeepAliveResponse> {
    private final Tally tally;
    private final ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call;
    private final LeaseKeepAliveRequest request;
    private long asked;

    KeepAlive(Tally tally, ManagedChannel channel, long lease) {
      this.tally = tally;
      this.call = channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
      this.request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
      call.start(this, new Metadata());
    }

    void ask() {
      asked = System.nanoTime();
      call.request(1);
      call.sendMessage(request);
    }

    @Override
    public void onMessage(LeaseKeepAliveResponse answer) {
      if (answer.getTTL() > 0) {
        tally.done(System.nanoTime() - asked);
      } else {
        tally.failed("the lease has expired");
      }
      if (tally.isStopped()) {
        call.halfClose();
        call.request(1); // Needed to receive the end of the stream.
      } else {
        ask();
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!status.isOk()) {
        tally.failed(status.toString());
      }
      tally.clientEnded();
    }
  }
}
