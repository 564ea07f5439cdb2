package io.balsa.kv.simulator.lock;

import static io.balsa.raft.testkit.world.World.MICRO;
import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.CampaignResponse;
import io.balsa.kv.proto.election.LeaderKey;
import io.balsa.kv.proto.election.ProclaimRequest;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.LockResponse;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.lease.KeepAlive;
import io.balsa.kv.simulator.lease.Stalls;
import io.balsa.kv.simulator.run.StoreRun;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client that acquires and releases one lock, by the Lock or the Election service. It cancels calls, repeats them on
 * other members, makes several with one lease, and abandons its lease. Some calls wait without a limit, so a missed wake-up
 * keeps the run from settling.
 */
final class Contender {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration UNLIMITED = Duration.ofHours(1);

  private final StoreRun run;
  private final SimClient client;
  private final ByteString name;
  private final boolean campaigns;
  private final Stalls stalls;
  private final SplittableRandom random;
  private final KeepAlive keepAlive;

  /** The lease for this client's lock calls; 0 if the member grants a lease for each call. */
  private long lease;

  /** The result of the last successful campaign, which may be outdated. */
  private @Nullable LeaderKey leader;

  private String activity = "starts";

  Contender(StoreRun run, SimClient client, ByteString name, boolean campaigns, Stalls stalls) {
    this.run = run;
    this.client = client;
    this.name = name;
    this.campaigns = campaigns;
    this.stalls = stalls;
    this.random = run.world().random("contender");
    this.keepAlive = new KeepAlive(run, client);
  }

  Optional<String> unsettled() {
    return keepAlive.hasEnded() ? Optional.empty() : Optional.of(client.name() + " " + activity);
  }

  /** Abandons the current lease, and continues with a new one. */
  void beginSession() {
    lease = 0;
    keepAlive.keep(0);
    if (run.isStopping()) {
      activity = "ends its keep-alive stream";
      keepAlive.finish();
    } else if (random.nextInt(12) == 0) {
      acquire();
    } else {
      client.<LeaseGrantResponse>call(
          Rpc.LEASE_GRANT,
          LeaseGrantRequest.newBuilder().setTTL(random.nextInt(1, 3)).build(),
          TIMEOUT,
          reply -> {
            if (reply.isOk()) {
              lease = reply.response().getID();
              keepAlive.keep(random.nextInt(8) == 0 ? 0 : lease);
              acquire();
            } else {
              within(500, this::beginSession);
            }
          });
    }
  }

  private void acquire() {
    activity = "waits for the lock";
    if (random.nextInt(10) == 0) {
      within(200, () -> revoke(() -> {}));
    }
    if (lease != 0 && random.nextInt(5) == 0) {
      call(acquisition(), acquisitionRequest(), shortTimeout(), reply -> {});
      client.moveOn();
    }
    call(
        acquisition(),
        acquisitionRequest(),
        random.nextBoolean() ? UNLIMITED : shortTimeout(),
        this::onAcquisition);
  }

  private Rpc acquisition() {
    return campaigns ? Rpc.CAMPAIGN : Rpc.LOCK;
  }

  private Message.Builder acquisitionRequest() {
    return campaigns
        ? CampaignRequest.newBuilder().setName(name).setLease(lease).setValue(value())
        : LockRequest.newBuilder().setName(name).setLease(lease);
  }

  private void onAcquisition(Reply<Message> reply) {
    if (reply.isOk() && reply.response() instanceof CampaignResponse won) {
      if (random.nextInt(4) == 0) {
        actAsLeader(); // A late call of the previous term of office.
      }
      leader = won.getLeader();
      for (int left = random.nextInt(3); left > 0; left--) {
        within(100, this::proclaim);
      }
      within(200, () -> release(Rpc.RESIGN, resignation()));
    } else if (reply.isOk()) {
      within(200, () -> unlock(((LockResponse) reply.response()).getKey()));
    } else if (reply.is(KvError.LEASE_NOT_FOUND) || lease == 0) {
      within(200, this::beginSession);
    } else {
      switch (random.nextInt(5)) {
        case 0 -> unlock(Queues.key(name, lease));
        case 1, 2 -> within(900, this::proceed);
        default -> proceed();
      }
    }
  }

  private void actAsLeader() {
    if (random.nextBoolean()) {
      proclaim();
    } else {
      call(Rpc.RESIGN, resignation(), TIMEOUT, reply -> {});
    }
  }

  private void proclaim() {
    ProclaimRequest.Builder request = ProclaimRequest.newBuilder().setValue(value());
    if (leader != null) {
      request.setLeader(random.nextBoolean() ? leader : leader.toBuilder().clearLease().build());
    }
    call(Rpc.PROCLAIM, request, TIMEOUT, reply -> {});
  }

  private ResignRequest.Builder resignation() {
    return leader == null
        ? ResignRequest.newBuilder()
        : ResignRequest.newBuilder().setLeader(leader);
  }

  private void unlock(ByteString key) {
    release(Rpc.UNLOCK, UnlockRequest.newBuilder().setKey(key));
  }

  private void release(Rpc rpc, Message.Builder request) {
    if (random.nextInt(run.isStopping() ? 3 : 25) == 0) {
      beginSession();
      return;
    }
    call(
        rpc,
        request,
        random.nextBoolean() ? TIMEOUT : shortTimeout(),
        reply -> {
          if (reply.isOk()) {
            within(random.nextBoolean() ? 1 : 800, this::proceed);
          } else {
            within(50, () -> release(rpc, request));
          }
        });
  }

  private void proceed() {
    if (lease == 0) {
      beginSession();
    } else if (run.isStopping() || random.nextInt(8) == 0) {
      revoke(this::beginSession);
    } else {
      acquire();
    }
  }

  private void revoke(Runnable next) {
    call(
        Rpc.LEASE_REVOKE,
        LeaseRevokeRequest.newBuilder().setID(lease),
        TIMEOUT,
        reply -> next.run());
  }

  private void call(
      Rpc rpc, Message.Builder request, Duration timeout, Consumer<Reply<Message>> done) {
    stalls.strike(8);
    client.call(rpc, request.build(), timeout, done);
  }

  /** Returns from 0.5 ms to 1 s, so that a call is cancelled at any of its steps. */
  private Duration shortTimeout() {
    return Duration.ofNanos((random.nextInt(500, 1_000) * MICRO) << random.nextInt(11));
  }

  private ByteString value() {
    return ByteString.copyFromUtf8("v" + random.nextInt(3));
  }

  private void within(int millis, Runnable step) {
    run.after(random.nextLong(millis * MILLI), step);
  }
}
