package io.balsa.raft.server.locks;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.GroupClient;
import io.balsa.raft.server.client.Subscriber;
import io.balsa.raft.server.events.Filter;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.LocksWire;
import io.balsa.raft.server.wire.LocksWire.Grant;
import io.balsa.raft.server.wire.LocksWire.Refusal;
import io.balsa.raft.server.wire.LocksWire.Request;
import io.balsa.raft.server.wire.LocksWire.Update;
import io.balsa.raft.server.wire.LocksWire.UpdateResult;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionException.Reason;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lease that all holders and waiters of a process share if they have the same TTL. It has one update in flight, which
 * carries all their changes, and one subscription to their grants. Used only on the lane of the {@link LockClock}.
 */
final class LockLease {
  /*
   *   update sent     next update                      lost     earliest expiry
   *       ├───────────────┼──────────────────────────────┼───────────┼──►
   *       0              1/4                            4/5          1    TTL, at most a minute
   *
   * The process counts from before its update was sent, and the members count from after it was applied. Only the result of
   * an update grants a permit or extends the validity.
   */
  private static final Logger log = LoggerFactory.getLogger(LockLease.class);
  private static final int UPDATE_BYTES_TARGET = 16 << 10;
  private static final int RELEASES_PER_UPDATE_MAX = 1024;
  private static final Set<Reason> TEMPORARY_FAILURES =
      Set.of(Reason.TIMED_OUT, Reason.EXPIRED, Reason.RESULT_EVICTED, Reason.TOO_MANY_PENDING);

  private enum State {
    /** Waits for a change, or for the time of the next renewal. */
    IDLE,
    /** An update is in flight, or waits to be repeated. */
    UPDATING,
    ENDED
  }

  private final GroupClient group;
  private final LockClock clock;
  private final Executor callbacks;
  private final long trustNanos;
  private final Consumer<List<Hold>> onEnded;

  /** The fields that every update of this lease carries, such as its id and sequence number, with their latest values. */
  private final Update.Builder header;

  // The lease's lock requests in each phase, by request number. Requests in unsent are also in
  // waiting.
  private final TreeMap<Long, Hold> unsent = new TreeMap<>();
  private final TreeMap<Long, Hold> waiting = new TreeMap<>();
  private final TreeMap<Long, Hold> held = new TreeMap<>();
  private final TreeMap<Long, Hold> releasing = new TreeMap<>();

  /** The numbers of the revoked requests, whose release the group demands before it accepts another update. */
  private final Set<Long> revoked = new TreeSet<>();

  private State state = State.IDLE;
  private LeaseValidity validity;
  private long highestSentNumber;

  /** The fencing token of a lock grant that an event has announced since the last update of the lease was sent. */
  private long announcedToken;

  /** The subscription that announces when a lock is granted to this lease. Null until a request first has to wait. */
  private @Nullable Subscriber grants;

  private boolean isOutageLogged;
  private RaftRuntime.Timer renewal = () -> {};
  private RaftRuntime.Timer expiry = () -> {};

  /** @param onEnded receives the waiters that need a new lease */
  LockLease(GroupClient group, LockClock clock, Duration ttl, Consumer<List<Hold>> onEnded) {
    this.group = group;
    this.clock = clock;
    this.callbacks = clock.callbacks;
    this.trustNanos = trustNanos(ttl);
    this.onEnded = onEnded;
    this.validity = new LeaseValidity(clock, Long.MIN_VALUE);
    long id = clock.randomId();
    this.header = Update.newBuilder().setLease(id).setTtlNanos(ttl.toNanos());
  }

  static long trustNanos(Duration ttl) {
    return Math.min(ttl.toNanos(), LockMachine.TRUST_MAX.toNanos());
  }

  void request(Hold hold) {
    waiting.put(hold.number(), hold);
    repeat(hold.number());
    maybeUpdate();
  }

  /** Sends a timed-out lock request again, so that the group either grants or refuses it. */
  void onTimeout(Hold hold) {
    repeat(hold.number());
    maybeUpdate();
  }

  private void repeat(long number) {
    Hold hold = waiting.get(number);
    if (hold != null) {
      unsent.put(number, hold);
    }
  }

  void release(Hold hold) {
    long number = hold.number();
    if ((stopWaiting(number) != null || held.remove(number) != null)
        && number <= highestSentNumber) {
      releasing.put(number, hold);
    } else if (!releasing.containsKey(number)) {
      onReleased(hold);
    }
    maybeUpdate();
  }

  private @Nullable Hold stopWaiting(long number) {
    unsent.remove(number);
    return waiting.remove(number);
  }

  private void onReleased(Hold hold) {
    callbacks.execute(() -> hold.released.complete(null));
  }

  /**
   * Sends an update to the group if none is in flight, and there are requests or releases to send, or grants to fetch. A new
   * lease without a request ends instead.
   */
  private void maybeUpdate() {
    if (state == State.IDLE
        && (header.getSequence() == 0
            || !unsent.isEmpty()
            || !releasing.isEmpty()
            || announcedToken > header.getSeenToken())) {
      update();
    }
  }

  private void update() {
    if (waiting.isEmpty() && held.isEmpty() && releasing.isEmpty()) {
      end(null);
      return;
    }
    state = State.UPDATING;
    renewal.cancel();
    announcedToken = 0;
    Update update = nextUpdate();
    Bytes command = Protobuf.encode(LocksWire.Command.newBuilder().setUpdate(update));
    long sentAt = clock.nanoTime();
    var _ =
        group
            .commands()
            .propose(
                command,
                Duration.ofNanos(trustNanos),
                result -> LockMachine.decode(UpdateResult.parser(), result))
            .whenComplete((result, failure) ->
                clock.execute(
                    failure == null
                        ? () -> onResult(update, sentAt, result)
                        : () -> onFailure(update, failure)));
  }

  private Update nextUpdate() {
    Update.Builder update =
        header.setSequence(header.getSequence() + 1).clone().addAllReleases(revoked);
    var releases = releasing.keySet().iterator();
    while (releases.hasNext() && update.getReleasesCount() < RELEASES_PER_UPDATE_MAX) {
      update.addReleases(releases.next());
    }
    // Adds requests only if all releases fit into this update. A request that overtook a release
    // could find the lock still taken.
    for (int bytes = 0; !releases.hasNext() && !unsent.isEmpty() && bytes < UPDATE_BYTES_TARGET; ) {
      Hold hold = unsent.firstEntry().getValue();
      unsent.remove(hold.number());
      Request request = hold.request.toBuilder().setMayWait(hold.remainingNanos() > 0).build();
      update.addRequests(request);
      bytes += request.getSerializedSize();
      highestSentNumber = Math.max(highestSentNumber, hold.number());
    }
    return update.build();
  }

  private void onFailure(Update update, Throwable failure) {
    if (Failures.unwrap(failure) instanceof SessionException ended
        && TEMPORARY_FAILURES.contains(ended.reason())) {
      if (ended.reason() == Reason.TIMED_OUT && !isOutageLogged) {
        isOutageLogged = true;
        log.warn(
            "the locks are unavailable; retrying: {}",
            Objects.requireNonNullElse(ended.getCause(), ended).getMessage());
      }
      update.getRequestsList().forEach(request -> repeat(request.getNumber()));
      clock.retry(this::update);
    } else {
      end(Failures.unwrap(failure));
    }
  }

  private void onResult(Update update, long sentAt, UpdateResult result) {
    if (result.getRevokedCount() > 0) {
      update.getRequestsList().forEach(request -> repeat(request.getNumber()));
      giveUp(result.getRevokedList());
      return;
    } else if (result.getOpenedAt() == 0) {
      end(null);
      return;
    }
    revoked.clear();
    state = State.IDLE;
    isOutageLogged = false;
    header.setOpenedAt(result.getOpenedAt());
    extendValidity(sentAt + trustNanos / 5 * 4);
    for (long number : update.getReleasesList()) {
      Hold hold = releasing.remove(number);
      if (hold != null) {
        onReleased(hold);
      }
    }
    result.getRefusalsList().forEach(this::onRefusal);
    long age = clock.nanoTime() - sentAt;
    if (age < trustNanos / 2) { // A late grant is of no use. The next result repeats it.
      result.getGrantsList().forEach(this::onGrant);
    }
    renewal = clock.after(result.getHasMoreGrants() ? 0 : trustNanos / 4 - age, this::update);
    if (grants == null && !waiting.isEmpty()) {
      grants = subscribeToGrants();
    }
    maybeUpdate();
  }

  /**
   * Tells the holders of revoked locks, and releases these when their callbacks have returned. A callback has as long as after
   * any other loss. If it took longer, the process would lose its other locks.
   */
  private void giveUp(List<Grant> revocations) {
    List<CompletableFuture<Void>> told = new ArrayList<>();
    for (Grant grant : revocations) {
      log.warn("an administrator has revoked the hold with the token {}", grant.getToken());
      revoked.add(grant.getNumber());
      Hold unseen = stopWaiting(grant.getNumber());
      Hold hold = unseen == null ? held.get(grant.getNumber()) : unseen;
      if (hold != null) {
        held.put(hold.number(), hold);
        hold.revoke(grant.getToken());
        told.add(CompletableFuture.runAsync(hold::lose, callbacks));
      }
    }
    var stopped = CompletableFuture.allOf(told.toArray(CompletableFuture<?>[]::new));
    RaftRuntime.Timer patience = clock.after(trustNanos / 5, () -> stopped.complete(null));
    var _ =
        stopped.whenComplete((done, failure) -> {
          patience.cancel();
          clock.execute(this::update);
        });
  }

  private void extendValidity(long endNanos) {
    if (!validity.extend(endNanos)) {
      loseHolds();
      validity = new LeaseValidity(clock, endNanos);
    }
    expiry.cancel();
    expiry = clock.after(endNanos - clock.nanoTime(), this::loseHolds);
  }

  private void loseHolds() {
    validity.end();
    held.values().forEach(hold -> callbacks.execute(hold::lose));
  }

  private void onGrant(Grant grant) {
    header.setSeenToken(grant.getToken());
    Hold hold = stopWaiting(grant.getNumber());
    if (hold != null) {
      held.put(hold.number(), hold);
      hold.grant(grant.getToken(), validity);
      callbacks.execute(hold::deliver);
    }
  }

  private void onRefusal(Refusal refusal) {
    Hold hold = stopWaiting(refusal.getNumber());
    if (hold == null) {
      return;
    }
    String name = hold.request.getName();
    callbacks.execute(() -> {
      switch (refusal.getReason()) {
        case TAKEN -> hold.acquired.cancel(false);
        case OTHER_PERMITS ->
            hold.end(
                new IllegalArgumentException(
                    "%s is in use with %s permits, not %s: all callers must pass the same number"
                        .formatted(name, refusal.getPermits(), hold.request.getPermits())));
        case FULL, UNRECOGNIZED ->
            hold.end(
                new IllegalStateException(
                    name
                        + " wasn't acquired, because the group has no room for more holders and waiters; release some"));
      }
    });
  }

  private Subscriber subscribeToGrants() {
    long lease = header.getLease();
    return group.subscribe(
        Filter.key(Bytes.ofLong(lease)),
        Optional.of(LockMachine.grantsQuery(lease)),
        this::announce,
        event -> announce(event.value()));
  }

  /** Records the token of a grant that the subscription has reported, and sends an update to fetch the grant. Thread-safe. */
  private void announce(Bytes token) {
    clock.execute(() -> {
      announcedToken = Math.max(announcedToken, token.getLong(0));
      maybeUpdate();
    });
  }

  /**
   * Gives the lease up. It has ended in the group, or is left to expire. Its waiting requests fail with {@code failure}, or move
   * to a new lease if that is null.
   */
  private void end(@Nullable Throwable failure) {
    state = State.ENDED;
    if (grants != null) {
      grants.close();
    }
    renewal.cancel();
    expiry.cancel();
    loseHolds();
    releasing.values().forEach(this::onReleased);
    if (failure != null) {
      waiting.values().forEach(hold -> callbacks.execute(() -> hold.end(failure)));
    }
    onEnded.accept(failure == null ? List.copyOf(waiting.values()) : List.of());
  }
}
