package io.balsa.kv.simulator.lock;

import static io.balsa.raft.testkit.world.World.FOREVER;
import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.CampaignResponse;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.LockResponse;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.lease.LeaseLedger;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks the calls that acquire and release locks, including those of elections. Only the oldest key of a queue is
 * granted the lock, which implies one holder and the order of arrival. A key that a client holds or waits for stays until
 * the client releases it or its lease ends. A key whose calls were all cancelled is deleted.
 */
final class LockOracle implements CallOracle {
  private static final String KEEPS_KEY = "HolderKeepsItsKey";
  private static final long WITHDRAWAL_NANOS_MAX = 400 * MILLI;

  private final StoreRun run;
  private final History history;
  private final Queues queues;
  private final LeaseLedger leases;
  private final Map<SimCall, Attempt> open = new HashMap<>();

  /** For each key, the attempts that may still have an effect. */
  private final Map<ByteString, List<Attempt>> undecided = new HashMap<>();

  // The lock keys that were granted and withdrawn, identified by their create revision.
  private final Set<Long> granted = new HashSet<>();
  private final Set<Long> withdrawn = new HashSet<>();

  /** For each key, the last revision at which a client or the end of the lease has deleted it. */
  private final Map<ByteString, Long> released = new HashMap<>();

  /** A call as its member sees it. */
  private final class Attempt {
    final SimCall call;
    final ByteString name;
    final ByteString key;
    final long firstRevision = history.revision();
    final boolean beganStable;
    long lastRevision = Long.MAX_VALUE;

    /** The time by which this call, once cancelled, must have given up its lock key. */
    long withdrawnNanos = FOREVER;

    Attempt(SimCall call, ByteString name, ByteString key) {
      this.call = call;
      this.name = name;
      this.key = key;
      this.beganStable = run.isStable(call.member()) && run.phase() != Phase.MAJORITY;
    }

    boolean acquires() {
      return call.rpc() == Rpc.LOCK || call.rpc() == Rpc.CAMPAIGN;
    }

    boolean releases(long ticket) {
      return call.request() instanceof ResignRequest resign
          ? resign.getLeader().getRev() == ticket
          : call.rpc() == Rpc.UNLOCK && ticket <= lastRevision;
    }
  }

  LockOracle(StoreRun run, Queues queues, LeaseLedger leases) {
    this.run = run;
    this.history = queues.history();
    this.queues = queues;
    this.leases = leases;
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (request instanceof LockRequest lock) {
      add(new Attempt(call, lock.getName(), Queues.key(lock.getName(), lock.getLease())));
    } else if (request instanceof CampaignRequest campaign) {
      add(
          new Attempt(
              call, campaign.getName(), Queues.key(campaign.getName(), campaign.getLease())));
    } else if (request instanceof UnlockRequest unlock) {
      add(new Attempt(call, ByteString.EMPTY, unlock.getKey()));
    } else if (request instanceof ResignRequest resign) {
      add(new Attempt(call, ByteString.EMPTY, resign.getLeader().getKey()));
    }
  }

  private void add(Attempt attempt) {
    open.put(attempt.call, attempt);
    undecided(attempt.key).add(attempt);
  }

  private List<Attempt> undecided(ByteString key) {
    return undecided.computeIfAbsent(key, first -> new ArrayList<>());
  }

  @Override
  public void onSend(SimCall call, Message response) {
    Attempt attempt = open.get(call);
    if (attempt == null) {
      return;
    }
    if (response instanceof LockResponse lock) {
      onGranted(attempt, queues.ticket(lock.getKey(), lock.getHeader().getRevision()));
    } else if (response instanceof CampaignResponse campaign) {
      onGranted(attempt, campaign.getLeader().getRev());
    } else {
      long ticket = queues.ticket(attempt.key, history.revision());
      run.check(
          ticket == 0 || ticket > attempt.firstRevision || !attempt.releases(ticket),
          "NoOrphanedKey",
          "%s succeeds, but the key of revision %d remains",
          call,
          ticket);
    }
  }

  private void onGranted(Attempt attempt, long ticket) {
    run.reach(granted.add(ticket) ? "lock granted" : "lock granted to a second call");
    run.check(
        wasFirst(attempt, ticket),
        "OneHolder",
        "%s succeeds, but its key of revision %d was never the oldest",
        attempt.call,
        ticket);
    checkKept(ticket);
  }

  private boolean wasFirst(Attempt attempt, long ticket) {
    return queues
        .since(attempt.firstRevision)
        .anyMatch(revision ->
            queues
                .holder(attempt.name, revision)
                .filter(kv -> kv.getCreateRevision() == ticket)
                .isPresent());
  }

  void onEvent(Event event) {
    ByteString key = event.getKv().getKey();
    if (event.getType() == Event.EventType.PUT || !key.startsWith(Queues.PREFIX)) {
      return;
    }
    long ticket = event.getPrevKv().getCreateRevision();
    if (leases.endedSince(event.getPrevKv().getLease(), run.now())
        || undecided(key).stream().anyMatch(attempt -> attempt.releases(ticket))) {
      released.put(key, event.getKv().getModRevision());
    } else {
      run.reach("lock call withdrawn");
      withdrawn.add(ticket);
      checkKept(ticket);
    }
  }

  private void checkKept(long ticket) {
    run.check(
        !granted.contains(ticket) || !withdrawn.contains(ticket),
        KEEPS_KEY,
        "the key of revision %d was granted the lock, and deleted without a release or the end of its lease",
        ticket);
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    Attempt attempt = open.remove(call);
    if (attempt == null) {
      return;
    }
    attempt.lastRevision = history.revision();
    boolean isLost = Statuses.is(status, KvError.LOCK_LOST, KvError.ELECTION_NOT_LEADER);
    if (isLost || !Statuses.isOutcomeUnknown(call.rpc(), status)) {
      undecided(attempt.key).remove(attempt);
    }
    if (isLost && !attempt.key.equals(Queues.key(attempt.name, 0))) {
      run.reach("lock lost while waiting");
      run.check(
          released.getOrDefault(attempt.key, 0L) > attempt.firstRevision,
          KEEPS_KEY,
          "%s loses its place without a release or the end of its lease",
          call);
    } else if (status.code() == Code.CANCELLED && attempt.acquires()) {
      onCancelled(attempt);
    }
  }

  /**
   * Schedules the check that a cancelled call gives up its lock key. The key may remain after a fault (decision 38), or if the
   * call has just succeeded and only its response is lost.
   */
  private void onCancelled(Attempt attempt) {
    if (attempt.beganStable && !wasFirst(attempt, queues.ticket(attempt.key, history.revision()))) {
      attempt.withdrawnNanos = run.now() + WITHDRAWAL_NANOS_MAX;
      run.after(WITHDRAWAL_NANOS_MAX, () -> checkWithdrawn(attempt));
    }
  }

  private void checkWithdrawn(Attempt attempt) {
    long ticket = queues.ticket(attempt.key, history.revision());
    boolean isClaimed =
        granted.contains(ticket)
            || undecided(attempt.key).stream()
                .anyMatch(other -> other.acquires() && other.withdrawnNanos > run.now());
    run.check(
        ticket == 0 || isClaimed,
        "NoOrphanedKey",
        "%s was cancelled, but its key of revision %d remains",
        attempt.call,
        ticket);
  }
}
