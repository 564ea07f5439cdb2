package io.balsa.kv.simulator.lease;

import static io.balsa.raft.testkit.world.World.MILLI;

import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import org.jspecify.annotations.Nullable;

/** A client's keep-alive stream. As in etcd's client, it is opened again after a failure, usually on another member. */
public final class KeepAlive implements Receiver<LeaseKeepAliveResponse> {
  private static final long INTERVAL_NANOS = 400 * MILLI;

  private final StoreRun run;
  private final SimClient client;
  private @Nullable SimCall stream;
  private long heardNanos;
  private long renewedNanos;
  private int unanswered;
  private boolean isFinished;

  /** The lease that is renewed periodically; 0 for none. */
  private long kept;

  public KeepAlive(StoreRun run, SimClient client) {
    this.run = run;
    this.client = client;
    run.every(INTERVAL_NANOS, () -> renew(kept));
  }

  /** Renews this lease instead of the previous one, until it is reported as ended. 0 stands for none. */
  public void keep(long id) {
    kept = id;
  }

  void renew(long id) {
    if (id == 0 || isFinished) {
      return;
    }
    // Fail over from a member that doesn't answer, but not in a healed cluster, where that would
    // hide a member that never answers.
    boolean isSilent = unanswered > 0 && run.now() - heardNanos > 2 * run.electionNanos();
    if (stream != null && isSilent && run.phase().compareTo(Phase.HEALED) < 0) {
      stream.cancel();
      client.moveOn();
    }
    if (stream == null || !stream.isOpen()) {
      stream = client.open(Rpc.LEASE_KEEP_ALIVE, this);
      unanswered = 0;
    }
    if (unanswered++ == 0) {
      heardNanos = run.now();
    }
    stream.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
  }

  /** Sends no further renewals. The member ends the stream after its last response. */
  public void finish() {
    isFinished = true;
    if (stream != null) {
      stream.halfClose();
    }
  }

  /** Returns the time of the latest successful renewal. */
  public long renewedNanos() {
    return renewedNanos;
  }

  public boolean hasEnded() {
    return isFinished && (stream == null || !stream.isOpen());
  }

  @Override
  public void onResponse(LeaseKeepAliveResponse response) {
    unanswered--;
    if (response.getTTL() > 0) {
      renewedNanos = run.now();
    }
    heardNanos = run.now();
    if (response.getTTL() == 0 && response.getID() == kept) {
      kept = 0;
    }
  }

  @Override
  public void onClose(CallStatus status) {
    // The next renewal opens another stream.
  }
}
